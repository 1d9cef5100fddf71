import LivesetEngine
import NodeRuntime
import PoolModel

/// The boot clock of a simulated host.
struct SimulatedClock: HostClock {
    let clock: SimulatedBootClock

    func now() -> MonotonicInstant { clock.now }
}

/// The heartbeat networks of a world, as one host's engine loop sees them.
@safe
struct SimulatedTransport: HeartbeatTransport {
    // The world owns its hosts, a host owns its run, and the run owns its ports, so these references stay
    // valid. Reference counting took 5 % of a swarm's time.
    unowned(unsafe) let world: World
    unowned(unsafe) let host: SimulatedHost
    let shared: RunSharedState

    var networkCount: Int { unsafe world.settings.network.count }

    mutating func send(_ bytes: Span<UInt8>, to peer: HostIndex, over network: Int) -> SendOutcome {
        unsafe world.send(bytes, from: host, to: peer, over: network)
    }

    mutating func receive(into bytes: inout MutableSpan<UInt8>) -> ReceivedDatagram? {
        guard let datagram = shared.nextDatagram() else { return nil }
        return unsafe world.receive(datagram, at: host, into: &bytes)
    }
}

/// What a host sees of the carriers of its networks.
struct SimulatedLinks: LinkPort {
    let shared: RunSharedState
    private var reported: Bool?

    init(shared: RunSharedState) { self.shared = shared }

    var areAllDown: Bool { shared.areAllCarriersLost }

    mutating func observe() -> Bool? {
        guard shared.carriersUp != reported else { return nil }
        reported = shared.carriersUp
        return reported
    }
}

/// Passes rounds between a host's engine loop and storage loop.
@safe
struct SimulatedRounds: RoundPort {
    unowned(unsafe) let world: World
    unowned(unsafe) let host: SimulatedHost
    let shared: RunSharedState

    mutating func start(_ request: RoundRequest) { unsafe world.handOver(request, of: host, shared) }

    mutating func completed() -> RoundResult? { shared.round == .ended ? shared.result : nil }

    mutating func release() {
        shared.round = .idle
        unsafe world.recordRoundTaken(host, shared.result)
    }
}

/// Wraps the daemon's sink so that the oracles see each order as it is executed.
@safe
struct SimulatedSink: OrderSink {
    unowned(unsafe) let world: World
    unowned(unsafe) let host: SimulatedHost
    var sink: ThreadedOrderSink

    mutating func renewLease(until end: MonotonicInstant) {
        unsafe world.checkRenewal(host, until: end)
        sink.renewLease(until: end)
    }

    mutating func permitIsolation(until end: MonotonicInstant) { sink.permitIsolation(until: end) }

    mutating func keepGateOpen(until end: MonotonicInstant) {
        unsafe world.recordOpenGate(host, until: end)
        sink.keepGateOpen(until: end)
    }

    mutating func persist(_ record: PersistedIncarnation) -> Bool { sink.persist(record) }

    mutating func openWatchdog(timeout: TimeSpan) { sink.openWatchdog(timeout: timeout) }

    mutating func disarm(_ permit: DisarmPermit) {
        unsafe world.checkDisarm(host, permit)
        sink.disarm(permit)
    }

    mutating func selfFence(_ reason: SelfFenceReason) {
        unsafe world.addToTrace(.selfFence(reason), on: host)
        sink.selfFence(reason)
    }

    mutating func fire() { sink.fire() }

    mutating func announce(_ announcement: Announcement) {
        unsafe world.hear(announcement, from: host)
        sink.announce(announcement)
    }
}
