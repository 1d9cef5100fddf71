import Config
import DaemonAPI
import DaemonRules
import HeartbeatWire
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolChange
import PoolModel
import Statefile
import StatefileLayout

/// What is known of one heartbeat network besides its configuration.
struct NetworkFacts: Sendable {
    /// The errno from opening the socket; 0 while it is open.
    var openError: Int32 = 0
    /// errno of the last send; 0 when it succeeded.
    var lastSendError: Int32 = 0
    /// Heartbeats that did not leave this host.
    var notSent = NotSentReport()
    /// Each physical port and whether it has carrier.
    var carriers: [String: Bool] = [:]
    /// Whether the network's ping target answers; nil without one, or before the first answer.
    var pingTargetAnswers: Bool?
}

/// What is known of the watchdog on this host.
struct DaemonWatchdogState: Sendable {
    /// What the fence loop does.
    var phase = FencePhase.disarmed
    /// What was opened or adopted last.
    var facts: WatchdogFacts?
    /// What went wrong last.
    var error: String?
    /// The descriptor came from systemd's store.
    var wasInherited = false
}

/// A snapshot of what the daemon's threads published, from which all reports are built.
struct DaemonFacts: Sendable {
    @Boxed var settings: DaemonSettings
    /// What the statefile's header says; nil before it was read.
    @Boxed var header: StatefileHeader?
    /// The engine's status; nil before it runs.
    @Boxed var engine: EngineStatus?
    /// What the engine loop counted.
    @Boxed var loop: EngineLoopStatistics?
    /// What the storage loop counted.
    @Boxed var storage: StatefileStatistics?
    /// What went wrong with the statefile last.
    var statefileError: String?
    /// The writes of earlier runs that this run still waits for.
    var lateWriteWait: String?
    /// The peers that have said that they are armed and have the statefile.
    var workingHosts: [String]?
    /// See the field of this name in `StatusReport`.
    var awaitedStatefile: String?
    /// What is known of the statefile's device; nil before it was opened.
    var device: DeviceFacts?
    var paths: [PathFigures] = []
    /// What the storage thread does now, and since when.
    var activity: (doing: StatefileProgress.Activity, since: MonotonicInstant)?
    /// The heartbeat networks, in the order of the configuration.
    var networks: [NetworkFacts] = []
    var watchdog = DaemonWatchdogState()
    var gateObstacle: GateObstacle?
    var gateClosure: Range<MonotonicInstant>?
    /// Whether guests may be running here.
    var hasGuests = false
    /// What weakens protection.
    var warnings: [Condition] = []
    var now: MonotonicInstant
    /// When the daemon started.
    var startedAt: MonotonicInstant
    var version = HoldfastVersion.text

    /// The host table; this host alone before the header was read.
    ///
    /// A vacant row has an empty name.
    var hosts: [String] { settings.pool?.names ?? header?.hostNames ?? [settings.host.name] }

    func names(_ set: HostSet) -> [String] { RowNames(hosts).names(set) }
    func name(_ host: HostIndex) -> String { RowNames(hosts).name(host) }

    /// How long ago, in milliseconds; nil for never.
    func age(_ instant: MonotonicInstant?) -> Int? { now.milliseconds(since: instant) }

    /// The pool generation's UUID, empty before the header was read.
    var generation: String { header?.generation.uuid ?? "" }
}

extension DaemonFacts {
    /// Why a daemon or manager that restarts now could not use the statefile; nil if it could.
    var restartObstacle: String? {
        settings.statefile.source.restartObstacle(
            down: paths.filter { $0.state != .active && $0.state != .standby }.map(\.name)
        )
    }
}
