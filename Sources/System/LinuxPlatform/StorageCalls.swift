import CLinux
import Glibc

extension SocketAddress {
    /// Sends a datagram to this IPv4 address that bears `source`, another host's address, as its sender.
    ///
    /// The corresponding C function is `sendto`, with `IP_TRANSPARENT`.
    package func send(_ bytes: [UInt8], as source: SocketAddress) throws(SystemError) {
        var (from, to) = (source.native, native)
        // All three live during the call.
        let result = unsafe hf_send_as(&from, &to, bytes, bytes.count)
        guard result == 0 else { throw SystemError("sendto", description, result: result) }
    }
}

extension Descriptor {
    /// The inode of the file behind this loop device; nil for any other device.
    ///
    /// The corresponding C function is `ioctl` with `LOOP_GET_STATUS64`.
    package func loopInode() -> UInt64? {
        var info = [UInt64](repeating: 0, count: 29)
        // The kernel writes one `loop_info64`, which has 232 bytes. Its second word is the inode.
        let result = unsafe info.withUnsafeMutableBytes { room in
            unsafe room.baseAddress.map { unsafe ioctl(number, 0x4C05, $0) }
        }
        return result == 0 ? info[1] : nil
    }
}
