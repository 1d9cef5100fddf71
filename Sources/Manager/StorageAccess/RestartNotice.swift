/// The messages that tell an NFSv3 server's statd that a client has rebooted, so that it drops its locks.
///
/// statd also drops the locks of the host that the notice comes from, whatever name it carries. So the notice
/// must have the dead host's address as its source.
package enum RestartNotice {
    private static let statd: UInt32 = 100_024

    /// GETPORT for statd over UDP, to the portmapper, with a record mark for TCP.
    package static let portRequest = XDR.record([1, 0, 2, 100_000, 2, 3, 0, 0, 0, 0, statd, 1, 17, 0])

    package static func port(inReply reply: [UInt8]) throws(FencingError) -> UInt16 {
        let words = XDR.words(reply.dropFirst(4))
        guard words.count == 7, words.starts(with: [1, 1, 0, 0, 0, 0]), let port = UInt16(exactly: words[6])
        else { throw FencingError("its portmapper does not say where statd listens") }
        guard port != 0 else { throw FencingError("it runs no statd on UDP") }
        return port
    }

    /// The request SM_NOTIFY.
    ///
    /// statd ignores a state that it knows, so `nonce` must be new for each death.
    package static func datagram(name: String, nonce: UInt32) -> [UInt8] {
        // An odd state means "up". Real hosts count from 1, and never get this far.
        let state = nonce >> 2 | 0x4000_0001
        return XDR.bytes([nonce, 0, 2, statd, 1, 6, 0, 0, 0, 0] + XDR.words(name) + [state])
    }
}
