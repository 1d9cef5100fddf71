import CLinux

/// Receives copies of the datagrams sent to an address and port of this host.
///
/// A second UDP socket would take datagrams away from the socket bound there, so this uses raw(7). Like any
/// socket, it sees only what the kernel's packet filter has passed. It needs CAP_NET_RAW.
package struct DatagramTap: ~Copyable {
    private let socket: Descriptor
    private let family: Int32

    /// Starts listening, or throws EADDRNOTAVAIL if this host has no such address.
    package init(_ address: SocketAddress) throws(SystemError) {
        var native = address.native
        // The address is read only.
        let number = unsafe hf_udp_tap_open(&native)
        guard number >= 0 else { throw SystemError("bind", address.description, result: number) }
        socket = Descriptor(owning: number)
        family = native.family
    }

    /// Readable when a datagram waits; for a poller.
    package var descriptor: Int32 { socket.number }

    /// The next datagram and who sent it; nil when none waits.
    ///
    /// `byteCount` is the full length. `bytes` receives as much as fits.
    package borrowing func next(
        into bytes: inout MutableSpan<UInt8>
    ) -> (byteCount: Int, from: SocketAddress)? {
        var from = hf_address()
        // At most `count` bytes are written into the span's memory.
        let result = unsafe bytes.withUnsafeMutableBufferPointer { buffer in
            unsafe hf_udp_tap_receive(socket.number, family, buffer.baseAddress, buffer.count, &from)
        }
        guard result >= 0 else { return nil }
        return (result, SocketAddress(from))
    }
}
