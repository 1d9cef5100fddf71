import Config
import DaemonAPI
import DaemonRules
import LinuxPlatform
import NodeRuntime
import PoolModel
import PortGate
import Statefile
import Synchronization

/// This host's gate: the filter on its ports, and the seal in its firewall ([GATE-2]).
final class HostGate: GateBarriers, Sendable {
    private struct State {
        /// The ports that had the filter at the last look; nil while it is not in place.
        var covered: Set<Port>?
        /// The ports that have been empty since the gate closed at `drainedAfter`.
        var drained: Set<Port> = []
        var drainedAfter: MonotonicInstant?
        var sshPorts = GateSurvey.sshPorts()
        var containers: [Int32: Bool] = [:]
        var unsealedAt = MonotonicInstant.distantPast
    }

    let filter: GateFilter
    private let state = Mutex(State())
    private let sealed = Atomic<Int64>(MonotonicInstant.distantPast.nanoseconds)
    let monitor: Waker

    /// Takes over what an earlier daemon has left; `monitor` wakes the thread that keeps the gate.
    init(monitor: Waker) {
        self.monitor = monitor
        filter = GateFilter(adoptingFrom: (try? Port.all()) ?? [])
        if filter.isLoaded { state.withLock { $0.covered = [] } }
    }

    /// Why this host cannot use a gate, whatever its VMs are; nil if it can.
    static func obstacle(_ settings: DaemonSettings) -> GateObstacle? {
        guard settings.fencing.usesGate else { return GateObstacle(.switchedOff) }
        if let card = GateSurvey().bypass { return GateObstacle(.card, card) }
        if settings.heartbeat.networks.allSatisfy({ $0.interface(among: try? OwnPorts()) == "lo" }) {
            return GateObstacle(.loopback)
        }
        guard BlockStack().isLocal("/") else { return GateObstacle(.remoteRoot) }
        // Rule out a time namespace with offsets: the filter would read another clock than the daemon.
        let offsets = String(
            decoding: (try? SmallFile.read("/proc/self/timens_offsets")) ?? [],
            as: UTF8.self
        )
        if offsets.contains(where: { $0.isNumber && $0 != "0" }) {
            return GateObstacle(.unavailable, "the clock has an offset")
        }
        let networks = settings.heartbeat.networks
        for peer in networks.flatMap(\.peers.keys).sorted() {
            let addresses = networks.compactMap { $0.peers[peer].flatMap { SocketAddress($0) } }
            if addresses.allSatisfy(\.needsRoutingDaemon) { return GateObstacle(.routingDaemon, peer) }
        }
        return (try? Port.shaping(among: Port.all()))?.first.map { GateObstacle(.shapingQueue, $0.name) }
    }

    func open(until end: MonotonicInstant) {
        filter.open(until: end)
        if sealedAt != .distantPast || end == .distantFuture { monitor.wake() }
    }

    var deadline: MonotonicInstant? { filter.deadline }
    var sealedAt: MonotonicInstant {
        get { MonotonicInstant(nanoseconds: sealed.load(ordering: .acquiring)) }
        set { sealed.store(newValue.nanoseconds, ordering: .releasing) }
    }
    var isInPlace: Bool { state.withLock { $0.covered != nil } }
    /// When the seal was last removed.
    var unsealedAt: MonotonicInstant { state.withLock { $0.unsealedAt } }
    var hasSeal: Bool { isInPlace ? GateSeal.isWhole : GateSeal.hasRemains }

    func cover() throws(GateObstacle) -> Bool {
        let (covered, sshPorts) = state.withLock { ($0.covered, $0.sshPorts) }
        return try attempt {
            if !filter.isLoaded {
                try GateSeal.set(sshPorts: sshPorts, isDryRun: true)
                try filter.load()
            }
            // Wait until the filter has a deadline; the fence loop stores it at its next feed.
            guard filter.hasDeadline else { return true }
            let links = try Links()
            var containers = state.withLock { $0.containers }
            let ports = links.ports(containers: &containers)
            state.withLock { [containers] in $0.containers = containers }
            try filter.exempt(links, sshPorts: sshPorts)
            state.withLock { $0.covered = Set(ports) }
            var bare: [(port: Port, error: (any Error)?)] = []
            for port in ports {
                do {
                    if try !filter.cover(port) { bare.append((port, nil)) }
                } catch { bare.append((port, error)) }
            }
            // Ignore a port that has gone meanwhile; it lets nothing out.
            let present = bare.isEmpty ? [] : try Links().interfaces
            bare.removeAll { !present.contains($0.port) }
            if let error = bare.compactMap(\.error).first { throw error }
            return covered?.isDisjoint(with: bare.map(\.port)) ?? true
        }
    }

    func uncover() {
        guard let links = try? Links() else { return }
        filter.uncover(links.interfaces)
        state.withLock { $0.covered = nil }
    }

    func seal() throws(GateObstacle) {
        try attempt { try GateSeal.set(sshPorts: state.withLock { $0.sshPorts }) }
    }
    func unseal() throws(GateObstacle) {
        try attempt { try GateSeal.remove() }
        state.withLock { $0.unsealedAt = BootClock().now() }
    }

    /// Rereads sshd's ports, and forgets the known containers, because a container may have gained a way out.
    func surveyAgain() {
        let ports = GateSurvey.sshPorts()
        state.withLock { ($0.sshPorts, $0.containers) = (ports, [:]) }
    }

    /// Whether every port has been empty at some time since the gate closed.
    ///
    /// Such a port holds only packets that the closed gate has let through.
    func arePortsDrained() -> Bool {
        state.withLock { state in
            if exchange(&state.drainedAfter, with: deadline) != state.drainedAfter { state.drained = [] }
            let open = Array((state.covered ?? []).subtracting(state.drained))
            let empty = open.isEmpty ? [] : (try? Port.empty(among: open)) ?? []
            state.drained.formUnion(empty)
            return empty.count == open.count
        }
    }

    private func attempt<Value>(_ body: () throws -> Value) throws(GateObstacle) -> Value {
        do { return try body() } catch { throw GateObstacle(.unavailable, "\(error)") }
    }
}
