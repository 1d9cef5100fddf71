import CLinux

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
