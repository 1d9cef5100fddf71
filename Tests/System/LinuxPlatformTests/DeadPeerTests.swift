import LabPlatform
import LinuxPlatform
import NodeRuntime
import PoolModel
import Synchronization
import Testing

/// Real sockets in a network namespace whose neighbours never answer.
@Suite("Peers that are gone do not silence this host towards the living")
struct DeadPeerTests {
    private struct Outcome: Sendable {
        var received: Int
        var figures: NetworkFigures
    }

    private static let living = HostIndex(63)
    private static let count = 100

    /// More heartbeats than leave a host within the 3 s in which the kernel waits for an answer.
    ///
    /// The living peer is the last one to which each is sent.
    private static func broadcast(_ network: String, sendRoom: Int) throws -> Outcome {
        func address(_ host: Int, _ port: UInt16) throws -> SocketAddress {
            try #require(SocketAddress(network + String(host, radix: 10), defaultPort: port))
        }
        var peers = [living: try address(1, 7001)]
        for row in 1..<63 { peers[HostIndex(row)] = try address(row + 1, 7000) }
        let own = NetworkEndpoint(name: "a", bind: try address(1, 7000), peers: peers)
        let other = NetworkEndpoint(name: "a", bind: try address(1, 7001), peers: [:])
        var sender = try UDPTransport([own], sendRoom: sendRoom)
        var receiver = try UDPTransport([other])
        let heartbeat = [UInt8](repeating: 1, count: 904)
        var buffer = heartbeat
        var received = 0
        for _ in 0..<count {
            for row in 1..<64 { _ = sender.send(heartbeat.span, to: HostIndex(row), over: 0) }
            var bytes = buffer.mutableSpan
            while receiver.receive(into: &bytes) != nil { received += 1 }
        }
        return Outcome(received: received, figures: sender.counters[0].figures)
    }

    /// Runs `body` on a thread in a namespace of its own, with 10.91.0.1 and fd91::1 on a network of nobody.
    private static func alone(_ body: @escaping @Sendable () throws -> Outcome) throws -> Outcome {
        let name = "hf-test-\(Processes.ownPid)-\(KernelRandom.bits64() % 100_000)"
        try Processes.run("/usr/bin/env", ["ip", "netns", "add", name])
        defer { _ = try? Processes.run("/usr/bin/env", ["ip", "netns", "del", name]) }
        let commands = """
            link set lo up
            link add near type veth peer name far
            link set far up
            link set near up
            addr add 10.91.0.1/24 dev near
            addr add fd91::1/64 dev near nodad

            """
        try Processes.run("/usr/bin/env", ["ip", "-n", name, "-batch", "-"], input: commands)
        let result = Mutex<Result<Outcome, any Error>?>(nil)
        let thread = try PlatformThread.start(name: "alone") {
            let outcome = Result {
                try Namespaces.enterNetwork(name)
                return try body()
            }
            result.withLock { $0 = outcome }
        }
        thread.join()
        return try #require(result.withLock { $0 }).get()
    }

    @Test(
        "62 of 63 peers never answer, and the last one gets every heartbeat",
        .enabled(if: Processes.isRoot, "a namespace needs root"),
        arguments: ["10.91.0.", "fd91::"]
    )
    func deadPeers(network: String) throws {
        let outcome = try Self.alone { try Self.broadcast(network, sendRoom: SendRoom.ofSocket) }
        #expect(outcome.received == Self.count)
        #expect(outcome.figures.full == 0)
        #expect(outcome.figures.sent == Self.count * 63)
    }

    @Test(
        "a socket with the kernel's own send buffer is full soon, and each heartbeat that it did not take is counted",
        .enabled(if: Processes.isRoot, "a namespace needs root"),
        arguments: ["10.91.0.", "fd91::"]
    )
    func ordinaryBuffer(network: String) throws {
        let outcome = try Self.alone { try Self.broadcast(network, sendRoom: SendRoom.ofOrdinarySocket) }
        #expect(outcome.received < Self.count / 10)
        #expect(outcome.figures.full > Self.count)
        #expect(outcome.figures.sent + outcome.figures.full == Self.count * 63)
    }

    /// A connected socket would get the ICMP error for the closed port at its next send, to any peer.
    @Test("a peer whose port is closed costs no other peer a heartbeat", arguments: ["127.0.10.1", "::1"])
    func closedPort(text: String) throws {
        let any = try #require(SocketAddress(text, defaultPort: 0))
        let network = NetworkEndpoint(name: "a", bind: any, peers: [:])
        var sender = try UDPTransport([network])
        var receiver = try UDPTransport([network])
        let (open, closed) = (receiver.boundPort(of: 0) ?? 0, try Self.closedPort(network))
        let (up, down) = (HostIndex(1), HostIndex(2))
        sender.setAddress(of: up, on: 0, to: try #require(SocketAddress(text, defaultPort: open)))
        sender.setAddress(of: down, on: 0, to: try #require(SocketAddress(text, defaultPort: closed)))
        var buffer = [UInt8](repeating: 0, count: 8)
        for _ in 0..<20 {
            let outcomes = [
                sender.send([1].span, to: down, over: 0), sender.send([2].span, to: up, over: 0),
            ]
            #expect(outcomes == [.sent, .sent])
        }
        var received = 0
        var bytes = buffer.mutableSpan
        while receiver.receive(into: &bytes) != nil { received += 1 }
        #expect(received == 20)
    }

    /// A port that was free a moment ago.
    private static func closedPort(_ network: NetworkEndpoint) throws -> UInt16 {
        let transport = try UDPTransport([network])
        let port = transport.boundPort(of: 0)
        return try #require(port)
    }
}
