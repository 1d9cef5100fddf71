import ArgumentParser
import DaemonAPI
import LinuxPlatform
import PoolModel

/// `holdfast gate`: the fence that can be taken back.
struct Gate: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Test the gate, behind which a host waits when it is cut off.",
        subcommands: [GateTest.self]
    )
}

struct GateTest: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "test",
        abstract:
            "Close this host's gate for a moment, and see whether its packets still reach another host.",
        discussion: """
            The command pings another host over each heartbeat network, and closes the gate for up \
            to 2 s each time. No ping of that time may be answered. The heartbeats must go on, \
            although the host forgets its neighbours. Nothing is \
            reset, but this host's VMs are without disks and network meanwhile.

            EXAMPLE: holdfast gate test --yes
            """
    )

    /// The test of one heartbeat network.
    struct Outcome: Codable {
        var network: String
        /// The host that was pinged.
        var peer: String
        /// The pings that were sent while the gate was closed, and how many of them the peer has answered.
        var sentCount: Int
        var leakedCount: Int
        /// The peer has answered before and afterwards, and meanwhile to pings with the heartbeats' mark.
        var isConclusive: Bool

        var isPassed: Bool { isConclusive && leakedCount == 0 && sentCount > 0 }
        var message: String {
            leakedCount > 0
                ? "FAILED: \(peer) has answered \(leakedCount) of \(sentCount) pings through the closed gate"
                : isPassed
                    ? "passed: none of \(sentCount) pings reached \(peer), and packets like the heartbeats did"
                    : "not proved: \(peer) does not answer pings, or packets like the heartbeats do not pass"
        }
    }

    @OptionGroup var confirmation: Confirmation
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let status = try connection.ask(.daemon, StatusCommand())
        if let obstacle = status.gate?.obstacle {
            throw CommandFailure(.refused, "\(status.host) does not use the gate: \(obstacle)")
        }
        guard
            let peer = status.hosts.first(where: { !$0.isOwn && $0.isHeard && $0.standing == .member })?.name
        else {
            throw CommandFailure(
                .refused,
                "\(status.host) hears no other member, so no host could observe the test"
            )
        }
        try confirmation.ask(
            "The VMs on \(status.host) will be without disks and network for up to 2 s at a time."
        )
        let outcomes = try status.networks.compactMap { network in
            try network.peers?[peer].flatMap { SocketAddress($0, defaultPort: 0) }.map {
                try test(network.name, peer, $0)
            }
        }
        try output.show(outcomes) { _ in
            outcomes.map { "\($0.network): \($0.message)" }.joined(separator: "\n")
        }
        guard outcomes.contains(where: { $0.leakedCount > 0 }) else {
            if outcomes.isEmpty || !outcomes.allSatisfy(\.isPassed) { throw ExitCode.failure }
            return
        }
        throw CommandFailure(
            .refused,
            "a VM could run twice; run 'holdfast pool set fencing.gate=off', and report this"
        )
    }

    private func test(_ network: String, _ peer: String, _ address: SocketAddress) throws -> Outcome {
        let clock = BootClock()
        var pings = try EchoSeries(to: address)
        pings.run(until: clock.now() + .milliseconds(500))
        let closed = try connection.ask(.daemon, CloseGateCommand())
        let (from, until) = (
            MonotonicInstant(nanoseconds: closed.fromNanoseconds),
            MonotonicInstant(nanoseconds: closed.untilNanoseconds)
        )
        // The same pings with the daemon's mark stand for its heartbeats.
        SocketMark.set(closed.mark)
        defer { SocketMark.set(0) }
        var marked = try EchoSeries(to: address)
        let end = until - (until - from) / 4
        while clock.now() < end {
            pings.run(until: clock.now() + .milliseconds(5))
            marked.run(until: clock.now() + .milliseconds(5))
        }
        let sentCount = pings.requests.count - 1
        pings.run(until: until + .seconds(1))
        let during = pings.requests.prefix(sentCount).filter { $0.sentAt >= from }
        let answered = pings.requests.filter(\.isAnswered).map(\.sentAt)
        return Outcome(
            network: network,
            peer: peer,
            sentCount: during.count,
            leakedCount: during.count(where: \.isAnswered),
            isConclusive: answered.contains { $0 < from } && answered.contains { $0 > until }
                && marked.requests.contains(where: \.isAnswered)
        )
    }
}
