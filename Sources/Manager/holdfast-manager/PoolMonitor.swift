import Config
import Control
import DaemonAPI
import FailoverPlanner
import LinuxPlatform
import ManagerAPI
import ManagerCore
import ManagerRuntime
import PoolModel

/// Computes the failover plan, raises alerts, and runs the hooks for alerts and daemon events.
///
/// The manager's loop never waits for it.
final class PoolMonitor: Sendable {
    private let host: String
    private let shared: ManagerSharedState
    private let log: ManagerLog
    private let hooks: HookRunner
    private let settings: DaemonSettings
    private let rearming: Rearming
    let agents: FenceAgentRunner
    let monitoring: MonitoringService
    /// What `events` shows.
    let history = EventHistory()
    /// Does this host's part of `pool check`.
    let auditor: HostAuditor

    /// How often it looks.
    private static let interval = TimeSpan.seconds(1)
    /// The same while the loop is idle.
    private static let idleInterval = TimeSpan.seconds(5)

    init(
        settings: DaemonSettings,
        shared: ManagerSharedState,
        log: ManagerLog,
        hooks: HookRunner,
        rearming: Rearming
    ) throws(SystemError) {
        agents = try FenceAgentRunner(settings: settings, shared: shared, log: log.logger)
        (self.settings, self.shared, self.log, self.hooks) = (settings, shared, log, hooks)
        (host, self.rearming) = (settings.host.name, rearming)
        auditor = HostAuditor(settings)
        monitoring = MonitoringService(settings: settings, shared: shared, agents: agents, log: log.logger)
    }

    /// Starts its threads, which live as long as the process.
    ///
    /// The planner has its own thread, because it can be slow on a large pool just when a host is lost.
    func start() throws(SystemError) {
        let (planner, monitor) = (try shared.makeActivityWaker(), try shared.makeActivityWaker())
        auditor.wakes(monitor)
        _ = try PlatformThread.start(name: "hf-planner", stackByteCount: 8 << 20) {
            while true {
                let isIdle = self.shared.view.isIdle
                self.plan()
                if isIdle { Heap.trim() }
                _ = planner.wait(until: BootClock().now() + (isIdle ? .seconds(600) : PoolMonitor.interval))
            }
        }
        _ = try PlatformThread.start(name: "hf-monitor", stackByteCount: 8 << 20) { self.run(monitor) }
        try LockReleaser.start(shared: shared, daemonSocket: settings.paths.daemonSocket) { self.log($0) }
        try agents.start { notice in
            self.log(notice)
            monitor.wake()
        }
        try monitoring.startEndpoint()
    }

    private func run(_ waker: Waker) {
        let clock = BootClock()
        let daemon = AdminClient(path: settings.paths.daemonSocket, timeout: .seconds(2))
        var survey = HostSurvey(settings)
        var alerts = PoolAlerts()
        var owed = OwedEvents()
        var drills = DrillSender()
        var queue = IncidentStore(settings: settings, sender: monitoring.sender)
        var next: UInt64?
        var busyAt = clock.now()
        while true {
            var facts = survey.look(daemon, now: clock.now())
            facts.agentTrust = agents.trust
            let view = shared.view
            facts.audit = auditor.note(view, survey.status, now: clock.now())
            facts.incident = queue.mark
            shared.note(facts)
            let news = alerts.look(view, shared.outlook, survey.status, now: clock.now())
            let found = news.map(makeEvent)
            for event in found { history.append(event) }
            owed.add(found, now: clock.now())
            let speaks = speaks(view.liveset, survey.status)
            if speaks { owed.takeAll().forEach(log) }
            let standing = survey.status == nil ? nil : alerts.standing
            let problems = standing.map { $0.compactMap(makeProblem) + Problem.liars(in: agents.report) }
            monitoring.note(problems)
            queue.look(view, problems: problems, events: news, speaks: speaks, now: clock.now())
            if let refusal = drills.deliver(view, to: daemon) { shared.note(refusal) }
            next = follow(daemon, from: next)
            if let status = survey.status { rearm(daemon, status, clock.now()) }
            if !view.isIdle || facts.incident != queue.mark { busyAt = clock.now() }
            // Alerts wait a few seconds for their condition to last.
            let isCalm = clock.now() - busyAt > PoolMonitor.idleInterval
            _ = waker.wait(until: clock.now() + (isCalm ? PoolMonitor.idleInterval : PoolMonitor.interval))
        }
    }

    /// Whether this host publishes alerts: it is the acting master, or the master without its storage.
    private func speaks(_ liveset: LivesetSnapshot?, _ status: StatusReport?) -> Bool {
        guard let liveset, let status else { return false }
        return liveset.isActingMaster || (liveset.master == liveset.own && !status.statefile.isLive)
    }

    /// Asks the planner again when the pool has changed.
    private func plan() {
        let view = shared.view
        guard let core = view.core, let liveset = view.liveset, let record = core.newestRecord else { return }
        let reports = core.payloads.mapValues(\.report)
        let pool = SavedPool(expecting: record, liveset: liveset, reports: reports)
        let failures = record.failuresToTolerateNow
        if let known = shared.outlook, known.pool == pool, known.failuresToTolerate == failures { return }
        if let outlook = PoolOutlook(pool, failuresToTolerate: failures) { shared.note(outlook) }
    }

    private func makeProblem(_ alert: PoolAlert) -> Problem? {
        AlertLevel(rawValue: makeEvent(alert).level).flatMap { Problem(alert, level: $0) }
    }

    private func makeEvent(_ alert: PoolAlert) -> EventReport {
        let (kind, level): (EventKind, EventLevel) =
            switch alert.kind {
            case .hostLost: (.hostLost, .error)
            case .hostFenced: (.hostFenced, .error)
            case .hostStorageLost: (.hostStorageLost, .error)
            case .hostStorageBack: (.hostStorageBack, .notice)
            case .statefileLost: (.statefileLost, .critical)
            case .statefileBack: (.statefileBack, .notice)
            case .masterChanged: (.masterChanged, .notice)
            case .vmDown: (.vmDown, .error)
            case .vmBack: (.vmBack, .notice)
            case .vmTwice: (.vmTwice, .critical)
            case .vmAtRisk: (.vmAtRisk, .warning)
            case .managerSilent: (.managerSilent, .error)
            case .managerBack: (.managerBack, .notice)
            case .overcommitted: (.overcommitted, .warning)
            case .planHolds: (.planHolds, .notice)
            case .planDropped: (.planDropped, .notice)
            }
        var event = makeEvent(kind, level, alert.sentence, subject: alert.subject)
        event.fields["UUID"] = alert.uuid
        return event
    }

    private func makeEvent(
        _ kind: EventKind,
        _ level: EventLevel,
        _ sentence: String,
        subject: String = ""
    ) -> EventReport {
        var fields = ["HOST": host]
        if !subject.isEmpty { fields["SUBJECT"] = subject }
        return EventReport(
            sequence: 0,
            atNanoseconds: BootClock().now().nanoseconds,
            wallMilliseconds: WallClock.nanosecondsSince1970 / 1_000_000,
            level: level.rawValue,
            name: kind.rawValue,
            messageID: kind.messageID,
            sentence: sentence,
            fields: fields
        )
    }

    private func log(_ notice: RecoveryNotice) {
        let (kind, level): (EventKind, EventLevel) =
            switch notice.kind {
            case .powerSwitched: (.powerSwitched, .notice)
            case .agentFailed: (.fenceAgentFailed, .warning)
            case .agentBack: (.fenceAgentBack, .notice)
            case .agentLied: (.fenceAgentLied, .critical)
            case .locksReleased: (.locksReleased, .notice)
            case .locksKept: (.locksKept, .warning)
            }
        let event = makeEvent(kind, level, notice.sentence, subject: notice.host)
        history.append(event)
        log(event)
    }

    /// Sends an event to the journal and the hooks.
    private func log(_ event: EventReport) {
        if let kind = EventKind(rawValue: event.name), let level = EventLevel(rawValue: event.level) {
            let record = EventRecord(kind, level, event.sentence, fields: event.fields)
            log.record(record, wallNanoseconds: event.wallMilliseconds * 1_000_000)
        }
        hooks.push(event)
    }

    /// Runs the hooks for new daemon events, skipping those from before the manager started.
    private func follow(_ daemon: AdminClient, from next: UInt64?) -> UInt64? {
        guard let report = try? daemon.call(EventsCommand(since: next ?? .max / 2)) else { return next }
        guard let next else { return report.next }
        // A restarted daemon resets its count.
        guard report.next >= next else { return 0 }
        for event in report.events where event.level != "debug" && event.level != "info" { hooks.push(event) }
        return report.next
    }

    /// Switches high availability on again when its time has come, unless somebody was faster.
    private func rearm(_ daemon: AdminClient, _ status: StatusReport, _ now: MonotonicInstant) {
        guard let plan = rearming.plan else { return }
        let wallSeconds = WallClock.secondsSince1970
        switch plan.step(status.poolState, wallSeconds: wallSeconds) {
        case .wait: break
        case .noteOff:
            var next = plan
            next.hasBeenOff = true
            rearming.replace(plan, by: next)
        case .switchOn:
            // Repeat until the pool is enabled, because a daemon restart loses the request.
            if rearming.mayAsk(now: now) { _ = try? daemon.call(EnableCommand(by: plan.by)) }
        case .forget:
            rearming.replace(plan, by: nil)
            let text =
                plan.isDue(wallSeconds)
                ? "high availability is on again, as \(plan.by) asked when it was disabled"
                : "high availability is on again before the time that \(plan.by) asked for; the timer is cancelled"
            let event = makeEvent(.manager, .notice, text)
            history.append(event)
            log(event)
        }
    }
}
