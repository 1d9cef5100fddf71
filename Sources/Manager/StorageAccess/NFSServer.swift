import LinuxPlatform
import PoolModel

/// Has an NFS server drop a client.
///
/// Every call blocks.
package struct NFSServer: Sendable {
    private let address: String
    private let port: UInt16
    private let minorVersion: UInt32
    private let clock = BootClock()

    /// How long a connection, and each reply, may take.
    private static let timeout = TimeSpan.seconds(2)

    /// The address is numeric, and the minor version is that of NFSv4.
    package init(_ address: String, port: UInt16, minorVersion: UInt32) {
        self.address = address
        self.port = port
        self.minorVersion = minorVersion
    }

    /// Has the server drop all that the client holds.
    ///
    /// `obstacle` is asked just before the step that cannot be undone, as the server may be slow.
    package func takeOver(_ client: String, obstacle: () -> String?) throws(FencingError) {
        var (talk, reason) = (newTalk(client), String?.none)
        let failure = run(&talk) { talk in
            if talk.step == .createSession { reason = obstacle() }
            return reason == nil
        }
        // If only the tidying up failed, the empty client expires with its lease.
        if !talk.hasReleased { throw FencingError(reason ?? failure?.description ?? "") }
    }

    /// NFSv3: tells the server's statd that the host at `source` has rebooted.
    ///
    /// No answer comes back.
    package func notifyRestart(of name: String, source: String, obstacle: () -> String?) throws(FencingError)
    {
        let port: UInt16
        do {
            let stream = try TCPPort.connect(address, 111, within: NFSServer.timeout)
            port = try RestartNotice.port(
                inReply: exchange(RestartNotice.portRequest, "GETPORT", over: stream)
            )
        } catch { throw FencingError("its statd cannot be found: \(error)") }
        guard let statd = SocketAddress(address, defaultPort: port),
            let from = SocketAddress(source, defaultPort: 1)
        else { throw FencingError("\(address) or \(source) is not an address") }
        if let reason = obstacle() { throw FencingError(reason) }
        let notice = RestartNotice.datagram(
            name: name,
            nonce: UInt32(truncatingIfNeeded: KernelRandom.bits64())
        )
        // Send three times: a datagram can be lost, and statd ignores repeats.
        for _ in 0..<3 {
            do throws(SystemError) { try statd.send(notice, as: from) } catch {
                throw FencingError("\(error)")
            }
            clock.sleep(until: clock.now() + .milliseconds(20))
        }
    }

    private func newTalk(_ client: String) -> NFSTakeOver {
        NFSTakeOver(client: client, minorVersion: minorVersion, verifier: KernelRandom.bits64())
    }

    private func run(_ talk: inout NFSTakeOver, while goesOn: (NFSTakeOver) -> Bool) -> NFSTakeOver.Failure? {
        do {
            let stream = try TCPPort.connect(address, port, within: NFSServer.timeout)
            while let step = talk.step, goesOn(talk) {
                try talk.advance(exchange(talk.request(step), "\(step)", over: stream))
            }
            return nil
        } catch { return error as? NFSTakeOver.Failure ?? NFSTakeOver.Failure("\(error)") }
    }

    private func exchange(_ request: [UInt8], _ name: String, over stream: borrowing UnixStream) throws
        -> [UInt8]
    {
        let deadline = clock.now() + NFSServer.timeout
        guard try stream.send(request, until: deadline),
            let reply = try stream.receive(until: deadline, isWhole: NFSTakeOver.isWhole)
        else { throw FencingError("no reply to \(name) within \(NFSServer.timeout)") }
        return reply
    }
}
