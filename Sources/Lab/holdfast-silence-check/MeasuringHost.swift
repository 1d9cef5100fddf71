import LinuxPlatform
import NodeRuntime
import PoolModel

/// Sends heartbeats to all peers, and notes how long each was silent.
struct MeasuringHost: ~Copyable {
    private struct Peer {
        var heardAt: MonotonicInstant
        var longestSilence = TimeSpan.zero
        /// When the longest silence ended.
        var end: MonotonicInstant
    }

    /// The size of a heartbeat in a fully connected pool of 64 hosts.
    private static let heartbeatBytes = 904

    private let plan: MeasuringPlan
    private let clock = BootClock()
    private let start: MonotonicInstant
    private let end: MonotonicInstant
    private var transport: UDPTransport
    private var poller: Poller
    private var peers: [Peer]

    /// Opens the sockets.
    init(_ plan: MeasuringPlan) throws(SystemError) {
        let transport = try UDPTransport(MeasuringHost.endpoints(plan), sendRoom: plan.sendRoom)
        let poller = try Poller(waker: Waker())
        try poller.watch(transport.descriptor)
        self.transport = transport
        self.poller = poller
        self.plan = plan
        let now = clock.now()
        let wallClock = WallClock.nanosecondsSince1970
        start = now + TimeSpan(nanoseconds: plan.start * 1_000_000_000 - wallClock)
        end = now + TimeSpan(nanoseconds: plan.end * 1_000_000_000 - wallClock)
        peers = Array(repeating: Peer(heardAt: start, end: start), count: plan.hostCount)
    }

    private static func endpoints(_ plan: MeasuringPlan) throws(SystemError) -> [NetworkEndpoint] {
        var endpoints: [NetworkEndpoint] = []
        for network in 0..<plan.networkCount {
            var peers: [HostIndex: SocketAddress] = [:]
            for row in 0..<plan.hostCount {
                peers[HostIndex(row)] = MeasuringPlan.address(of: row, on: network)
            }
            guard let bind = peers.removeValue(forKey: plan.own) else {
                throw SystemError(call: "inet_pton", subject: "host \(plan.own.row + 1)", code: 22)
            }
            endpoints.append(NetworkEndpoint(name: "network \(network + 1)", bind: bind, peers: peers))
        }
        return endpoints
    }

    /// Sends and listens until the end of the measurement, then prints what it saw.
    mutating func run() {
        let interval = Timing(plan.timing).heartbeatInterval
        // Hosts do not send at the same moment.
        var next = clock.now() + interval * plan.own.row / plan.hostCount
        while clock.now() < end {
            listen()
            let now = clock.now()
            if now >= next {
                next = now + interval
                broadcast()
            }
            poller.wait(until: min(next, end))
        }
        report()
    }

    private mutating func listen() {
        var buffer = [UInt8](repeating: 0, count: 2048)
        var bytes = buffer.mutableSpan
        while let received = transport.receive(into: &bytes) {
            if let peer = received.addressOwner { hear(peer.row, at: clock.now()) }
        }
    }

    private mutating func hear(_ row: Int, at now: MonotonicInstant) {
        let silence = now - peers[row].heardAt
        if now > start, silence > peers[row].longestSilence {
            peers[row].longestSilence = silence
            peers[row].end = now
        }
        peers[row].heardAt = now
    }

    /// Sends in the same order as the engine loop.
    private mutating func broadcast() {
        let datagram = [UInt8](repeating: 0x48, count: MeasuringHost.heartbeatBytes)
        for row in 0..<plan.hostCount where row != plan.own.row {
            for network in 0..<plan.networkCount {
                _ = transport.send(datagram.span, to: HostIndex(row), over: network)
            }
        }
    }

    private mutating func report() {
        for row in peers.indices where row != plan.own.row {
            hear(row, at: clock.now())
            let after = peers[row].end - start
            print(
                "silence \(plan.own.row) \(row) \(peers[row].longestSilence.inMilliseconds) \(after.inMilliseconds)"
            )
        }
        for network in 0..<transport.networkCount {
            let figures = transport.counters[network].figures
            print("network \(plan.own.row) \(network) \(figures.sent) \(figures.full) \(figures.sendRoom)")
        }
    }
}
