import CLinux

/// A tap device through which this process sends and receives Ethernet frames, as a guest does.
///
/// The device disappears with this object.
package final class TapDevice: Sendable {
    package let name: String
    private let file: Descriptor

    /// Makes the device, which receives only IPv4 datagrams for the UDP `port`.
    ///
    /// The corresponding C function is `ioctl(TUNSETIFF)`.
    package init(name: String, port: UInt16) throws(SystemError) {
        // The name lives during the call.
        let number = unsafe hf_tap_device_open(name, port)
        guard number >= 0 else { throw SystemError("ioctl(TUNSETIFF)", name, result: number) }
        self.name = name
        file = Descriptor(owning: number)
    }

    /// Readable when a frame waits; for a poller.
    package var descriptor: Int32 { file.number }

    /// Sends a frame; one that the kernel refuses is lost, as on a cable.
    package func send(_ frame: [UInt8]) { try? SmallFile.writeAll(frame, to: file.number, path: name) }

    /// Reads the next frame into `buffer`, and returns its length; nil if none waits.
    ///
    /// Throws if somebody has deleted the device.
    package func receive(into buffer: inout [UInt8]) throws(SystemError) -> Int? {
        // At most `count` bytes are written.
        let length = unsafe buffer.withUnsafeMutableBytes {
            unsafe hf_read(file.number, $0.baseAddress, $0.count)
        }
        guard length < 0 else { return length }
        let error = SystemError("read", name, result: length)
        guard error.name == "EAGAIN" else { throw error }
        return nil
    }
}
