import DaemonAPI
import FailoverPlanner
import ManagerAPI
import PoolModel

@testable import ManagerCore

/// The service loop of lab1, the master of three hosts, with workers that end a job only when a test says so.
final class ServiceBench: ServiceDaemonPort, WorkPort, AlertPort, ServiceSharedPort {
    var pool = PoolFixture()
    var daemonStatus = StatusReport()
    var view = ManagerView(host: "lab1")
    var jobs: [ServiceJob] = []
    var results: [ServiceJob.Result] = []
    var plans: [RearmingPlan?] = []
    /// What the daemon was asked to do, and the events in the journal.
    private(set) var deeds: [String] = []
    private(set) var published = ServiceView()
    private(set) var time = MonotonicInstant(nanoseconds: 1_000_000_000_000)
    private var core = ManagerState(
        host: 0,
        boot: "boot-0",
        content: .blank,
        budget: RecordBudget(bytes: 1 << 18)
    )
    private var sequence: UInt64 = 0
    private var loop: ServiceLoop?

    let outlook: PoolOutlook? = nil
    let hasReceivers = true
    let resolveAfter = TimeSpan.seconds(60)

    init(agents: [FenceAgent] = []) {
        (daemonStatus.master, daemonStatus.statefile.isLive, daemonStatus.fencing.isArmed) = (
            "lab1", true, true
        )
        (daemonStatus.phase, daemonStatus.poolState) = (.member, .active)
        var settings = ServiceLoop.Settings(host: "lab1")
        settings.agents = agents
        let log = LoopLog { _, _, _ in }
        loop = ServiceLoop(settings: settings, daemon: self, work: self, alerts: self, shared: self, log: log)
        read()
        pass(0.1)
    }

    /// The manager's loop reads the areas and publishes its view; the hosts in `dead` have not written.
    func read(dead: Set<Int> = []) {
        sequence += 1
        let areas = (0..<3).map { row in
            let payload = RecordPayload(
                report: pool.reports[row] ?? PoolFixture.report(row),
                master: pool.record
            )
            return AreaContent.payload(sequence: dead.contains(row) ? 1 : sequence, payload)
        }
        core.learn(pool.liveset)
        core.learn(AreaReading(number: core.beginReading(), areas: areas), now: time)
        (view.core, view.liveset, view.hosts) = (core, pool.liveset, pool.liveset.hosts)
        (view.turnedAt, view.daemonAnsweredAt) = (time, time)
        view.changeCount += 1
    }

    /// Lets time pass; the loop turns now, and whenever it asks to.
    func pass(_ seconds: Double) {
        let end = time + .seconds(seconds)
        while time < end, let next = loop?.turn() { time = min(end, max(next, time + .milliseconds(1))) }
    }

    var calls: [AgentCall] { jobs.compactMap { if case .agent(let call) = $0 { call } else { nil } } }

    func liveset() -> LivesetSnapshot { pool.liveset }
    func status() -> StatusReport { daemonStatus }
    func events(since: UInt64) -> EventsReport { EventsReport(events: [], oldestKept: 1, next: 1) }
    func confirm(_ proof: ConfirmRemovedOffCommand) { deeds.append("\(proof.host) is off") }
    func enable(by: String) { deeds.append("enable") }
    func order<Command: DaemonOrder>(_ command: Command) -> String {
        deeds.append(Command.name)
        return "it leaves"
    }

    /// A removed host has been silent for long.
    func incarnations() -> IncarnationsReport {
        var incarnations = IncarnationsReport()
        (incarnations.own, incarnations.master, incarnations.isActive) = ("lab1", "lab1", true)
        (incarnations.networkTimeoutMilliseconds, incarnations.storageTimeoutMilliseconds) = (5000, 3000)
        incarnations.lastRoundNanoseconds = time.nanoseconds
        incarnations.hosts = pool.liveset.hosts.enumerated().map { row, name in
            var host = IncarnationsReport.Host(name: name, row: row)
            let isMember = pool.liveset.members[row] != nil
            (host.isMember, host.isHeard, host.phase) = (isMember, isMember, .member)
            (host.reason, host.lastSignNanoseconds) = isMember ? (nil, time.nanoseconds) : (.silent, 0)
            host.isCertified = !pool.liveset.liveset.contains(row)
            return host
        }
        return incarnations
    }

    func now() -> MonotonicInstant { time }
    var wallMilliseconds: Int64 { time.nanoseconds / 1_000_000 }
    func begin(_ job: ServiceJob) { jobs.append(job) }
    func cancel(call id: Int) { deeds.append("cancel") }
    func consumeResults() -> [ServiceJob.Result] { exchange(&results, with: []) }

    func log(_ event: EventReport) { deeds.append(event.name) }
    func show(_ event: EventReport) {}
    func runHooks(for event: EventReport) {}
    func submit(_ incidents: [Incident], isSender: Bool) {}

    func consumeRearmingPlans() -> [RearmingPlan?] { exchange(&plans, with: []) }
    func publish(_ view: ServiceView) { published = view }
}
