import Config
import Control
import DaemonAPI
import DaemonRules
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolModel
import PortGate

/// Runs the `GateMonitor`, on a thread of its own because it runs `nft`.
struct GateThread {
    private let shared: DaemonSharedState
    private let parts: RunningParts
    private let gate: HostGate
    private let log: DaemonLog
    private var monitor = GateMonitor()
    private var proof = HeartbeatProof()
    /// The last result of the `HeartbeatProof`.
    private var isProved = false
    private var host: (obstacle: GateObstacle?, at: MonotonicInstant) = (nil, .distantPast)
    private var logged = ""

    /// How often the host's cards and queues are examined.
    private static let surveyInterval = TimeSpan.seconds(10)

    static func start(_ gate: HostGate, _ shared: DaemonSharedState, _ parts: RunningParts, _ log: DaemonLog)
        throws(SystemError)
    {
        // Use real-time priority, because a seal that comes late resets the host.
        _ = try PlatformThread.start(name: "hf-gate", priority: LoopPriority.storage) {
            var thread = GateThread(shared: shared, parts: parts, gate: gate, log: log)
            while true { _ = gate.monitor.wait(until: thread.turn()) }
        }
    }

    private init(shared: DaemonSharedState, parts: RunningParts, gate: HostGate, log: DaemonLog) {
        (self.shared, self.parts, self.gate, self.log) = (shared, parts, gate, log)
    }

    private mutating func turn() -> MonotonicInstant {
        let now = BootClock().now()
        if now - host.at > Self.surveyInterval, now < gate.deadline ?? .distantFuture {
            host = (HostGate.obstacle(shared.settings), now)
            gate.surveyAgain()
        }
        let status = parts.engine.status.read()
        if let status { isProved = passesHeartbeats(status, now: now) }
        let passage = host.obstacle.map(GatePassage.bypasses) ?? shared.guests.settledPassage
        let next = monitor.turn(gate, passage: passage, passesHeartbeats: isProved, now: BootClock().now()) {
            [shared, parts] holds in
            shared.set(gateHolds: holds)
            _ = shared.showGuests(to: parts.engineClient)
        } mayBeGated: { [shared, parts] in
            !shared.showGuests(to: parts.engineClient) || !parts.engineClient.refreshStatus()
                || parts.engine.status.read()?.mayBeGated != false
        }
        shared.set(monitor)
        report()
        wakeGuests(since: max(gate.unsealedAt, status?.returnedAt ?? .distantPast))
        return shared.settings.fencing.usesGate || gate.isInPlace ? next : .distantFuture
    }

    private mutating func passesHeartbeats(_ status: EngineStatus, now: MonotonicInstant) -> Bool {
        let isHeard = status.view.members.without(status.own).contains {
            status.peers[$0].isStorageLive && status.peers[$0].hears.contains(status.own)
        }
        let lag = status.timing.networkTimeout + status.timing.storageTimeout * 2
        return proof.holds(count: gate.filter.heartbeatCount, isHeard: isHeard, lag: lag, now: now)
            || shared.settings.heartbeat.networks.allSatisfy(\.peers.isEmpty)
    }

    /// Wakes stalled connections and multicast groups after an outage.
    ///
    /// This runs once a second for a while, because the storage can be back later than the peers.
    private func wakeGuests(since end: MonotonicInstant) {
        let now = BootClock().now()
        guard now - end < Timing.standardReturnWait, now < gate.deadline ?? .distantFuture else {
            return
        }
        if now - end < .seconds(3) { WakeUp.multicast() }
        WakeUp.connections()
    }

    private mutating func report() {
        // Do not log this obstacle at the start, because the first heartbeat clears it.
        if monitor.obstacle?.kind == .markUnseen, logged.isEmpty { return }
        guard monitor.obstacle != nil || monitor.holds == true else { return }
        let text =
            monitor.obstacle.map { "this host does not use the gate: \($0)" }
            ?? "this host uses the gate: if it is cut off, it waits instead of resetting [GATE-1]"
        if exchange(&logged, with: text) != text { log.write(.gate, .info, text) }
    }
}

extension DaemonRouter {
    /// Closes the gate for a moment; the lease and the watchdog are not touched.
    static func addGateTest(_ router: inout AdminRouter, _ requests: OperatorRequests) {
        router.on(CloseGateCommand.self) { _, _ throws(AdminFailure) in
            let parts = try requests.parts()
            guard let gate = parts.gate, gate.isInPlace, let status = parts.engine.status.read() else {
                throw AdminFailure(
                    .wrongPhase,
                    "this host does not use the gate; 'holdfast pool check' says why"
                )
            }
            guard status.isStorageLive else {
                throw AdminFailure(.wrongPhase, "this host has lost the statefile; nothing was tested")
            }
            // Keep the test short: it also cuts off a statefile behind the kernel's initiator.
            let end = BootClock().now() + min(status.timing.grace / 4, .seconds(2))
            gate.filter.close(until: end)
            // Make the kernel forget its neighbours, as it does in a real outage.
            for peer in requests.shared.settings.heartbeat.networks.flatMap(\.peers.values) {
                try? SocketAddress(peer)?.forgetNextHop()
            }
            requests.log.write(.gate, .notice, "the gate is closed for a moment, for a test")
            return GateClosed(
                fromNanoseconds: BootClock().now().nanoseconds,
                untilNanoseconds: end.nanoseconds,
                mark: GateFilter.mark
            )
        }
    }
}
