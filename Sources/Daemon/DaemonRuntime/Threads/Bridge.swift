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

/// Logs the engine's announcements, watches for changes, and decides when the daemon may stop.
///
/// The bridge runs on the main thread, from the end of `Assembly` until the daemon exits. It does the work
/// that the real-time threads must not wait for: the journal, systemd, the records of this host's returns,
/// and waking the manager.
///
/// Nothing waits for the bridge, so the lease and the fence do not depend on it. It reads the engine's
/// published status, and changes the engine only by requests. A turn drains at most one ring's capacity.
struct Bridge {
    let shared: DaemonSharedState
    let parts: RunningParts
    let log: DaemonLog
    let returns: ReturnStore
    let runs: RunStore
    let notice: @Sendable (String, Int32?) -> Void
    private var context: AnnouncementContext

    private var fencePhase = FencePhase.disarmed
    private var watchdogError: String?
    private var statefileError: String?
    private var memberSince: MonotonicInstant?
    private var hasStableHour = false
    private var hasStableMinute = false
    private var isQuarantined: Bool
    private var formerEnd: FormerEnd?
    private var nextSlowTurn = MonotonicInstant.distantPast
    private var statusText = ""
    private var leastLease = LeastLease()
    /// Under which name systemd keeps the watchdog's descriptor.
    private var storedName: String?
    private var sleepBan = SleepBan(OwnProcess.environment)
    private var lostAnnouncements = 0
    private var rejections = RejectionSummary()
    private var stop = StopRequest()
    /// What the manager was last woken for.
    var shownToManager: (epoch: Epoch, liveset: HostSet, isActing: Bool)?
    /// Set while a graceful restart is pending.
    private var gracefulRestart: GracefulRestart?
    /// The engine was asked to prepare the graceful restart.
    private var isRestartRequested = false

    /// What becomes of the daemon after a turn.
    enum Next {
        case goOn
        /// Nothing here needs the daemon any more.
        case stop
        /// A new daemon takes over.
        case restartGracefully
    }

    private struct StopRequest {
        var isWanted = false
        var hasAskedToLeave = false
        var lastReported: StopStep?
    }

    init(
        shared: DaemonSharedState,
        parts: RunningParts,
        log: DaemonLog,
        returns: ReturnStore,
        runs: RunStore,
        isQuarantined: Bool,
        formerEnd: FormerEnd?,
        notice: @escaping @Sendable (String, Int32?) -> Void
    ) {
        self.shared = shared
        self.parts = parts
        self.log = log
        self.returns = returns
        self.runs = runs
        self.isQuarantined = isQuarantined
        self.formerEnd = formerEnd
        self.notice = notice
        storedName = parts.wasWatchdogInherited ? "watchdog" : nil
        let hosts = parts.header.hostNames
        let own = HostIndex(hosts.firstIndex(of: shared.settings.host.name) ?? 0)
        context = AnnouncementContext(
            hosts: hosts,
            own: own,
            now: BootClock().now(),
            timing: shared.settings.timing.derived
        )
        context.isUnderXAPI = shared.settings.xapi != nil
    }

    /// The names of the hosts by row, which change while the daemon runs.
    var hostNames: [String] { context.hosts }

    mutating func turn(now: MonotonicInstant) -> Next {
        parts.engineClient.deliver()
        applyConfiguration()
        reportAnnouncements()
        watchWatchdog()
        watchStatefile()
        let status = parts.engine.status.read()
        wakeManager(status)
        watchDescriptorStore(status)
        watchSleep(status)
        if now >= nextSlowTurn {
            nextSlowTurn = now + .milliseconds(500)
            watchGuests()
            watchStability(status, now: now)
            reportFormerEnd(status)
            if let message = rejections.news(RejectionReport.all(shared.facts(now: now)), now: now) {
                log.write(.rejections, .warning, message)
            }
            reportService(status, now: now)
        }
        if mayRestartGracefully(now: now) { return .restartGracefully }
        return stop.isWanted && mayExit(status) ? .stop : .goOn
    }

    /// Handles SIGHUP.
    mutating func askForGracefulRestart() {
        if gracefulRestart == nil { gracefulRestart = GracefulRestart(settings: shared.settings) }
        gracefulRestart?.isOptional = false
    }

    /// Applies a new pool configuration, and begins or cancels the restart that it needs.
    private mutating func applyConfiguration() {
        guard let store = parts.configuration, let status = parts.engine.status.read() else { return }
        store.sync(status)
        context.hosts = shared.parts?.header.hostNames ?? context.hosts
        if status.isMember, !status.isCalm { store.postponeRestart() }
        if store.wantsRestart, gracefulRestart == nil, !stop.isWanted {
            gracefulRestart = GracefulRestart(settings: shared.settings)
        } else if !store.wantsRestart, gracefulRestart?.isOptional == true {
            callRestartOff()
        }
    }

    private mutating func callRestartOff() {
        gracefulRestart = nil
        _ = shared.replacePassing([], of: .restart)
    }

    private mutating func mayRestartGracefully(now: MonotonicInstant) -> Bool {
        let before = gracefulRestart?.obstacle
        let isArmed = !parts.fence.phase.isDisarmed
        let (status, hosts) = (parts.engine.status.read(), context.hosts)
        let verdict = gracefulRestart?.look(isArmed: isArmed, status: status, hosts: hosts, now: now)
        let isWanted = gracefulRestart?.isFit == true
        if isWanted != isRestartRequested, parts.engineClient.request(.restart(isWanted)) {
            isRestartRequested = isWanted
        }
        if verdict == .takenBack {
            askToStop(signal: "the pending restart was cancelled")
            return false
        }
        if let obstacle = gracefulRestart?.obstacle, obstacle != before {
            log.write(
                .daemonStopping,
                .error,
                "the daemon delays its restart until it is safe: \(obstacle)",
                ["REASON": "restart-waits"]
            )
            _ = shared.replacePassing([SafetyWarnings.restartWaits(obstacle)], of: .restart)
        }
        return verdict == .begin
    }

    /// Handles SIGTERM and SIGINT.
    mutating func askToStop(signal: String) {
        callRestartOff()
        answerForcedShutdown()
        guard !stop.isWanted else { return }
        stop.isWanted = true
        log.write(.daemonStopping, .notice, "the daemon was asked to stop (\(signal))")
    }

    // MARK: announcements

    private mutating func reportAnnouncements() {
        for _ in 0..<parts.engine.announcements.capacity {
            guard let announcement = parts.engine.announcements.pop() else { break }
            let status = parts.engine.status.read()
            context.now = BootClock().now()
            context.status = status
            context.timing = status?.timing ?? context.timing
            if case .selfFence = announcement {
                // Log first, because writing the host's own files may hang.
                log.record(EventRecord(announcement, in: context))
                act(on: announcement, status)
                shared.recordFenceRecorded()
            } else {
                act(on: announcement, status)
                log.record(EventRecord(announcement, in: context))
            }
        }
        let lost = parts.engine.announcements.refusedCount
        guard lost > lostAnnouncements else { return }
        log.write(
            .weakenedSafety,
            .warning,
            "\(lost - lostAnnouncements) announcements were lost: the log could not keep up"
        )
        lostAnnouncements = lost
    }

    private mutating func act(on announcement: Announcement, _ status: EngineStatus?) {
        switch announcement {
        case .selfFence:
            // Record the self-fence at once: the host may be reset within a second.
            guard !shared.endSigns.isShuttingDown else { break }
            if let number = status?.incarnation.number { returns.recordSelfFence(number) }
        case .phaseChanged(_, let phase):
            memberSince = phase == .member ? BootClock().now() : nil
        case .viewAdopted(let view):
            context.members = view.members
        case .formerEndForgiven:
            returns.forgiveNewestEnd()
        case .quarantineGaveWay:
            returns.clear()
            isQuarantined = false
        case .readBackMismatch(let doubt):
            if let warning = SafetyWarnings.doubt(doubt) { _ = shared.warn(warning) }
        case .started, .proposing, .ballotLost, .certified, .peerUnheard, .peerHeard,
            .peerSlotStale,
            .peerSlotFresh, .storageLost, .storageBack, .livingOnVouches, .livingOnAllLost, .livingOnMajority,
            .holdChanged,
            .netOKChanged, .mastershipChanged, .waitingToJoin, .watchdogRefused,
            .otherIncarnation, .withdrawing, .isolated, .isolationEnded:
            break
        }
    }

    // MARK: watchdog

    private mutating func watchWatchdog() {
        let report = parts.watchdog.current
        if let error = report.error, error.description != watchdogError {
            // Look up the holder here, not in the fence loop, because reading /proc can be slow.
            let holders =
                if case .busy(let path) = error { WatchdogHolder.all(of: path) } else { [WatchdogHolder]() }
            let names =
                holders.isEmpty ? "" : "; held by " + holders.map(\.description).joined(separator: ", ")
            log.write(.watchdogFailed, .error, error.description + names, ["REASON": "watchdog"])
        }
        watchdogError = report.error?.description
        let phase = parts.fence.phase
        guard phase != fencePhase else { return }
        reportFencePhase(from: fencePhase, to: phase, report.facts)
        fencePhase = phase
    }

    /// Keeps the watchdog descriptor in systemd's store while this host is a member of an armed pool.
    ///
    /// An unstoppable device is stored under another name. In all other cases the copy is removed, because it
    /// would keep the device open after a disarm and reset the host.
    private mutating func watchDescriptorStore(_ status: EngineStatus?) {
        let wanted: String?
        switch fencePhase {
        case .waiting, .isolated: return
        case .unstoppable: wanted = DisarmedWatchdog.storedName
        case .feeding where status?.phase == .member && status?.view.state != .disabled: wanted = "watchdog"
        case .feeding, .disarmed, .fencing, .fired: wanted = nil
        }
        guard wanted != storedName else { return }
        // The store takes one descriptor.
        if let storedName { notice("FDSTOREREMOVE=1\nFDNAME=\(storedName)", nil) }
        storedName = nil
        guard let wanted, let number = OpenDescriptors.number(of: shared.settings.fencing.watchdog) else {
            return
        }
        notice("FDSTORE=1\nFDNAME=\(wanted)", number)
        storedName = wanted
    }

    private mutating func watchSleep(_ status: EngineStatus?) {
        do throws(SystemError) {
            try sleepBan?.sync(parts.fence.phase, phase: status?.phase)
        } catch {
            let warning = SafetyWarnings.maySleep(error)
            if shared.warn(warning) { log.weakened(warning) }
        }
    }

    // MARK: statefile

    private mutating func watchStatefile() {
        let error = parts.statefile.current.error?.description
        guard error != statefileError else { return }
        if let error { log.write(.statefileError, .error, error, ["REASON": "statefile"]) }
        statefileError = error
    }

    // MARK: guests, returns, service manager

    private mutating func watchGuests() {
        if let path = shared.settings.fencing.guestCgroup {
            let populated = try? GuestCgroup(path: path).isPopulated()
            shared.withGuests { $0.isCgroupPopulated = populated }
            if populated == true { shared.endSigns.recordPopulatedCgroup(now: BootClock().now()) }
        }
        _ = shared.showGuests(to: parts.engineClient)
    }

    private mutating func watchStability(_ status: EngineStatus?, now: MonotonicInstant) {
        if let memberSince, !hasStableHour, now - memberSince >= .seconds(3600) {
            hasStableHour = true
            returns.recordStableHour()
        }
        if let memberSince, !hasStableMinute, now - memberSince >= .seconds(60) {
            hasStableMinute = true
            runs.recordStableMinute()
        }
        if let phase = status?.phase { runs.record(isMember: phase == .member || phase == .leaving) }
        // Wait for a good round, so that the reason reaches the slot. The watchdog is not fed until then.
        if let status, status.phase == .member, status.isStorageLive, !hasStableMinute,
            parts.fence.fenceReason == nil, runs.isCrashLoop
        {
            _ = parts.engineClient.request(.giveUp)
        }
        guard isQuarantined, returns.decide().quarantine == nil, parts.engineClient.request(.clearQuarantine)
        else {
            return
        }
        isQuarantined = false
        log.write(.quarantined, .notice, "the quarantine is over: this host joins as soon as it can")
    }

    /// Logs the previous incarnation's end, once its fence reason have been read from the slot.
    private mutating func reportFormerEnd(_ status: EngineStatus?) {
        guard let formerEnd, let status else { return }
        let words = status.peers[status.own].fenceReason.text
        guard !words.isEmpty || status.incarnation.number != .none else { return }
        log.record(formerEnd.record(fenceReason: words))
        self.formerEnd = nil
    }

    private mutating func reportService(_ status: EngineStatus?, now: MonotonicInstant) {
        var text = ServiceText.status(
            status,
            hosts: hostNames,
            stop: stop.lastReported,
            leastLease: leastLease.record(status, now: now)
        )
        if let obstacle = gracefulRestart?.obstacle { text += "; the restart waits: \(obstacle)" }
        guard text != statusText else { return }
        statusText = text
        notice("STATUS=\(text)", nil)
    }

    // MARK: stopping

    private mutating func mayExit(_ status: EngineStatus?) -> Bool {
        // An unstoppable watchdog does not block the exit, because a feeder process takes over.
        let isArmed = !parts.fence.phase.isDisarmed
        if parts.gate?.awaitsRemoval == true { return false }
        if shared.endSigns.isShuttingDown { return !isArmed }
        let step = StopRule.step(
            status: status,
            isArmed: isArmed,
            hasGuests: shared.guests.mayRun,
            hasAskedToLeave: stop.hasAskedToLeave
        )
        switch step {
        case .exit: return true
        case .askToLeave: stop.hasAskedToLeave = parts.engineClient.request(.leave)
        case .wait, .refuse: break
        }
        guard step != stop.lastReported else { return false }
        stop.lastReported = step
        if step == .refuse {
            log.write(
                .daemonStopping,
                .error,
                shared.settings.xapi != nil
                    ? "the daemon does not stop while fencing is armed; run 'xe pool-ha-disable'"
                    : "the daemon does not stop: guests run on this host and it is a member of the pool; move or"
                        + " stop them, or run 'holdfast pool ha-disable'; the daemon then stops by itself",
                ["REASON": "guests-run"]
            )
            // Under XAPI, forget the stop. It would take effect at the next disarming, when other hosts can
            // need the daemon.
            if shared.settings.xapi != nil { stop = StopRequest() }
        }
        return false
    }
}
