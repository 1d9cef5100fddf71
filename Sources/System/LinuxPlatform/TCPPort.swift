import CLinux
package import PoolModel

package enum TCPPort {
    /// Whether the port accepts a connection within a second.
    ///
    /// Blocks.
    package static func accepts(_ host: String, _ port: UInt16) -> Bool {
        unsafe ls_tcp_accepts(host, "\(port)", 1000)
    }

    /// Connects to a numeric address, from a port below 1024 if this process may use one.
    ///
    /// Blocks for at most `limit`.
    package static func connect(_ address: String, _ port: UInt16, within limit: TimeSpan) throws(LocalError)
        -> UnixStream
    {
        // Both strings live during the call.
        let descriptor = unsafe ls_tcp_connect(address, "\(port)", Int32(clamping: limit.inMilliseconds))
        guard descriptor >= 0 else { throw LocalError("connect", result: descriptor) }
        return UnixStream(owning: descriptor)
    }
}
