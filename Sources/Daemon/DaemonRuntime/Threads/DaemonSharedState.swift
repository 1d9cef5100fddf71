import Config
import Control
import DaemonAPI
import DaemonRules
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolChange
import PoolModel
import Statefile
import StatefileLayout
import Synchronization

/// The parts of the daemon that exist once the statefile's header was read.
struct RunningParts: Sendable {
    /// The statefile's header, with the present hosts.
    var header: StatefileHeader
    let engine: EngineLink
    let fence: FenceLink
    let engineClient: EngineClient
    let storage: Snapshot<StatefileStatistics>
    let statefile: StatefileProgress
    let watchdog: WatchdogReport
    let counters: [NetworkCounters]
    let wasWatchdogInherited: Bool
    let flight: FlightParts?
    /// Nil if this host's file holds the whole configuration.
    var configuration: ConfigurationService?
    /// The manager's newest beat; the socket's thread writes it, and only the storage thread reads it.
    let beat = Snapshot<ManagerBeat>()
    var areaNews: AreaNews?
    /// The host's gate; nil under XAPI.
    var gate: HostGate?
}

/// The sources of warnings that disappear with their cause.
enum PassingWarnings: CaseIterable {
    /// Ports and ping targets whose state is unknown.
    case links
    /// A restart that waits.
    case restart
    /// Hosts with the machine-id of this one.
    case clones
    /// XAPI on this host.
    case toolstack
    /// What keeps the monitor of the coordinator's XAPI from restarting VMs.
    case peerToolstacks
    /// A pool configuration that this host cannot follow.
    case configuration
}

/// The state that the daemon's ordinary threads share, behind one briefly held lock.
///
/// The engine, fence and storage threads never touch it; they publish through their own links.
final class DaemonSharedState: Sendable {
    private struct State {
        var settings: DaemonSettings
        var parts: RunningParts?
        var statefileError: String?
        var hostKeys: HostKeys?
        var workingHosts: [String]?
        var awaitedStatefile: String?
        var carriers: [[String: Bool]]
        var pingTargetAnswers: [Bool?]
        var warnings: [Condition]
        var passing: [PassingWarnings: [Condition]] = [:]
        var guests: GuestTracker
        var formerEnd: UncleanEnd?
        /// What the engine was told of the guests last.
        var shownGuests: (running: Bool, isEmpty: Bool)?
        /// What the gate's monitor said last, and what the engine was told.
        var gateHolds: Bool?
        var shownGate: Bool?
        var gateMonitor = GateMonitor()

        var allWarnings: [Condition] { warnings + PassingWarnings.allCases.flatMap { passing[$0] ?? [] } }
    }

    /// What the configuration says, with the statefile that the pool uses now.
    var settings: DaemonSettings { state.withLock { $0.settings } }
    /// When the daemon started.
    let startedAt: MonotonicInstant
    private let state: Mutex<State>
    let endSigns = EndSigns()
    /// Set by `host clear-quarantine`, until the `RecoveryService` has seen it.
    let isUnconfirmedRecoveryCleared = Atomic<Bool>(false)
    private let hasRecordedFence = Atomic<Bool>(false)

    init(settings: DaemonSettings, startedAt: MonotonicInstant, guests: GuestTracker) {
        self.startedAt = startedAt
        // Make room for the most networks, because networks may be added while the daemon runs.
        let count = 4
        state = Mutex(
            State(
                settings: settings,
                parts: nil,
                statefileError: nil,
                carriers: Array(repeating: [:], count: count),
                pingTargetAnswers: Array(repeating: nil, count: count),
                warnings: SafetyWarnings.ofConfiguration(settings) + SafetyWarnings.ofHost(settings),
                guests: guests
            )
        )
    }

    /// Whether the reason of a self-fence is in the log and in the return record.
    var isFenceRecorded: Bool { hasRecordedFence.load(ordering: .acquiring) }

    /// Notes that the bridge has recorded the reason for the self-fence.
    func recordFenceRecorded() { hasRecordedFence.store(true, ordering: .releasing) }

    /// The running parts, nil before the header was read.
    var parts: RunningParts? { state.withLock { $0.parts } }

    /// This host's private keys; the file is read once, and again for a `newKey` that is unknown.
    func hostKeys(including newKey: String? = nil) throws(ConfigError) -> HostKeys {
        if let known = state.withLock({ $0.hostKeys }), newKey.map(known.publicKeys.contains) ?? true {
            return known
        }
        let found = try settings.hostKeys()
        if let newKey, !found.publicKeys.contains(newKey) {
            throw ConfigError(settings.keyFile, "lacks the new host key")
        }
        state.withLock { $0.hostKeys = found }
        return found
    }

    /// Sets the statefile's location, which changes after a move.
    func use(_ statefile: StatefileSettings) { state.withLock { $0.settings.statefile = statefile } }

    /// Takes the hosts and networks of a new pool configuration; the rest waits for a restart.
    func use(pool next: DaemonSettings) {
        state.withLock { state in
            state.settings.pool = next.pool
            state.settings.heartbeat = next.heartbeat
            guard let header = state.parts?.header else { return }
            state.parts?.header = header.naming(
                next.pool?.names ?? [],
                largestD: header.largestD,
                majorityLease: header.majorityLease,
                timing: header.timing
            )
        }
    }

    /// The engine runs from now on.
    func begin(_ parts: RunningParts) {
        state.withLock { state in
            state.parts = parts
            state.statefileError = nil
        }
    }

    /// The peers that have said that they are armed and have the statefile.
    func set(workingHosts: [String]) { state.withLock { $0.workingHosts = workingHosts } }

    func set(awaitedStatefile: String?) { state.withLock { $0.awaitedStatefile = awaitedStatefile } }

    /// What keeps the header from being read; nil when nothing does.
    func set(statefileError: String?) { state.withLock { $0.statefileError = statefileError } }

    /// The carrier of each physical port of a network.
    func set(carriers: [String: Bool], of network: Int) {
        state.withLock { $0.carriers[network] = carriers }
    }

    /// Whether a network's ping target answers; nil before its first answer.
    func set(pingTargetAnswers: Bool?, of network: Int) {
        state.withLock { $0.pingTargetAnswers[network] = pingTargetAnswers }
    }

    /// Whether each network's ping target answers; nil without one, or before its first answer.
    var pingTargetAnswers: [Bool?] { state.withLock { $0.pingTargetAnswers } }

    /// Adds a warning; false when the same one is there already.
    @discardableResult
    func warn(_ warning: Condition) -> Bool {
        state.withLock { state in
            guard !state.warnings.contains(warning) else { return false }
            state.warnings.append(warning)
            return true
        }
    }

    /// Replaces the warnings from one source that hold only while their cause lasts; returns the new ones.
    func replacePassing(_ warnings: [Condition], of source: PassingWarnings) -> [Condition] {
        state.withLock { state in
            let former = state.passing[source] ?? []
            state.passing[source] = warnings
            return warnings.filter { !former.contains($0) }
        }
    }

    /// The carrier of each physical port, by network.
    var carriers: [[String: Bool]] { state.withLock { $0.carriers } }

    var warnings: [Condition] { state.withLock { $0.allWarnings } }

    var guests: GuestTracker { state.withLock { $0.guests } }

    func set(gateHolds: Bool?) { state.withLock { $0.gateHolds = gateHolds } }
    func set(_ monitor: GateMonitor) { state.withLock { $0.gateMonitor = monitor } }

    var gateFlaw: GateFlaw? { state.withLock { $0.gateMonitor.flaw } }

    /// Tells the engine what is known of guests and their gate, unless it knows; false if its inbox is full.
    ///
    /// The lock keeps an older state from overtaking a permit.
    func showGuests(to engine: EngineClient) -> Bool {
        state.withLock { state in
            if let word = state.guests.gateWord(monitorHolds: state.gateHolds), word != state.shownGate {
                guard engine.request(.gate(word)) else { return false }
                state.shownGate = word
            }
            let (running, isEmpty) = (state.guests.mayRun, state.guests.isEmpty(at: BootClock().now()))
            if let shown = state.shownGuests, shown == (running, isEmpty) { return true }
            guard engine.post(.guestsObserved(running: running, isEmpty: isEmpty)) else { return false }
            state.shownGuests = (running, isEmpty)
            return true
        }
    }

    /// How the former boot ended, if this host did not leave the pool.
    var formerEnd: UncleanEnd? {
        get { state.withLock { $0.formerEnd } }
        set { state.withLock { $0.formerEnd = newValue } }
    }

    /// Changes what is known of guests.
    func withGuests<Result>(_ body: (inout GuestTracker) -> sending Result) -> sending Result {
        state.withLock { body(&$0.guests) }
    }

    /// A snapshot of the whole daemon.
    func facts(now: MonotonicInstant = BootClock().now()) -> DaemonFacts {
        let copy = state.withLock { $0 }
        var facts = DaemonFacts(settings: copy.settings, now: now, startedAt: startedAt)
        facts.statefileError = copy.statefileError
        facts.workingHosts = copy.workingHosts
        facts.awaitedStatefile = copy.awaitedStatefile
        facts.gateObstacle = copy.settings.xapi == nil ? copy.gateMonitor.obstacle : GateObstacle(.xapi)
        facts.gateClosure = copy.gateMonitor.lastClosure
        facts.hasGuests = copy.guests.mayRun
        facts.warnings = copy.allWarnings
        facts.networks = copy.settings.heartbeat.networks.indices.map { index in
            var network = NetworkFacts()
            network.carriers = copy.carriers[index]
            network.pingTargetAnswers = copy.pingTargetAnswers[index]
            return network
        }
        guard let parts = copy.parts else { return facts }
        facts.install(parts)
        return facts
    }
}

extension DaemonFacts {
    fileprivate mutating func install(_ parts: RunningParts) {
        header = parts.header
        engine = parts.engine.status.read()
        loop = parts.engine.statistics.read()
        storage = parts.storage.read()
        let statefile = parts.statefile.current
        device = statefile.facts
        paths = parts.statefile.paths
        activity = parts.statefile.activity
        lateWriteWait = statefile.lateWriteWait?.description
        statefileError =
            statefile.error?.description ?? statefile.lateWriteWait?.description ?? statefile.openPath
        for (index, counters) in parts.counters.enumerated() where index < networks.count {
            let figures = counters.figures
            networks[index].openError = figures.openError
            networks[index].lastSendError = figures.lastSendError
            networks[index].notSent.bufferFull = figures.full
            networks[index].notSent.noRoute = figures.unreachable
            networks[index].notSent.failed = figures.failed
        }
        let report = parts.watchdog.current
        watchdog = DaemonWatchdogState(
            phase: parts.fence.phase,
            facts: report.facts,
            error: report.error?.description,
            wasInherited: parts.wasWatchdogInherited
        )
    }
}
