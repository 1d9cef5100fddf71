import CLinux

package enum TCPPort {
    /// Whether the port accepts a connection within a second.
    ///
    /// Blocks.
    package static func accepts(_ host: String, _ port: UInt16) -> Bool {
        unsafe ls_tcp_accepts(host, "\(port)", 1000)
    }
}
