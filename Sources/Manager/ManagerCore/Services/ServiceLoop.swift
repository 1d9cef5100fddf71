import DaemonAPI
import Health
package import ManagerAPI
package import PoolModel

/// Steps the manager's deciders that must not wait for a guest: fence agents, disk locks, alerts and tasks.
///
/// `ManagerLoop` owns the driver, and waits up to 3 s for each VM that libvirt does not resume. So this loop
/// has its own thread. It waits only for the daemon, and gives everything else that can block to workers.
package final class ServiceLoop {
    package struct Settings: Sendable {
        /// This host's name in the host table.
        package var host: String
        package var agents: [FenceAgent] = []
        /// The public key of each host, by name.
        package var machines: [String: String] = [:]
        package var agentCheckInterval = TimeSpan.seconds(3600)
        package var sshKeys: SSHKeys?
        /// What the manager's previous run has saved.
        package var files: [ServiceFile] = []
        package var mutation = Mutation()

        package init(host: String) { self.host = host }

        /// The decider of the fence agents, with the trust that was saved.
        package func makeAgents() -> FenceAgentDecider {
            var decider = FenceAgentDecider(
                agents: agents,
                machines: machines,
                checkInterval: agentCheckInterval,
                mutation: mutation
            )
            for case .trust(let trust) in files {
                decider.trust.merge(trust, about: decider.levels.flatMap { [$0.id, $0.proofID] })
            }
            return decider
        }
    }

    let settings: Settings
    let daemon: any ServiceDaemonPort
    let work: any WorkPort
    let alertPort: any AlertPort
    let log: LoopLog
    private let shared: any ServiceSharedPort
    var seen: ServiceSnapshot
    var agents: FenceAgentDecider
    var locks = LockReleaseDecider()
    var alerts: AlertDecider
    /// The hosts' reports as of a `ManagerView.changeCount`, and the rows of those that name disk clients.
    var reported: (changeCount: Int?, reports: [Int: ManagerReport], rowsWithClients: [Int]) = (nil, [:], [])
    var owed = OwedEvents()
    /// The number of the daemon's next event; nil before its first answer.
    var nextEvent: UInt64?
    var orders: [ServiceOrder] = []
    private var survey = HostSurvey()
    private var duty = DutySurvey()
    private var systemDisk = SystemDiskSurvey()
    private var tasks = TaskDecider()
    private var rearming = RearmingDecider(nil)
    /// What each file holds, or is being given, by name.
    private var saved: [String: ServiceFile] = [:]
    private var saving: Set<String> = []
    private var lookedAt = MonotonicInstant.distantPast
    private var judging = DutyCycle(longestPause: .seconds(15))
    private var busyAt: MonotonicInstant
    /// A decider waits for the daemon's next answer.
    private var isUrgent = false

    /// How often the daemon is asked while a host is in doubt.
    private static let urgentInterval = TimeSpan.milliseconds(100)
    /// How often the loop turns otherwise, and looks at the daemon's status.
    private static let interval = TimeSpan.seconds(1)
    /// How often the loop looks while nothing happens; alerts wait as long for their condition to last.
    private static let calmInterval = TimeSpan.seconds(5)

    package init(
        settings: Settings,
        daemon: any ServiceDaemonPort,
        work: any WorkPort,
        alerts alertPort: any AlertPort,
        shared: any ServiceSharedPort,
        log: LoopLog
    ) {
        self.settings = settings
        self.daemon = daemon
        self.work = work
        self.alertPort = alertPort
        self.shared = shared
        self.log = log
        seen = ServiceSnapshot(ManagerView(host: settings.host))
        busyAt = work.now()
        agents = settings.makeAgents()
        alerts = AlertDecider(host: settings.host, inherited: nil)
        for case .incident(let mark) in settings.files {
            alerts = AlertDecider(host: settings.host, inherited: mark)
        }
        for case .rearming(let plan) in settings.files { rearming.plan = plan }
        for file in files { saved[file.name] = file }
    }

    /// One turn; returns when the next is due unless the waker is called before.
    package func turn() -> MonotonicInstant {
        for result in work.consumeResults() { handle(result) }
        for plan in shared.consumeRearmingPlans() {
            rearming.plan = plan
            lookedAt = .distantPast
            // Forget what was saved, because the control socket writes this file too.
            saved[ServiceFile.rearming(plan).name] = nil
        }
        readView()
        // A lost host comes first, before the daemon is asked anything else.
        isUrgent = fenceLostHosts()
        carryOutOrders()
        if seen.now >= nextLook { look() }
        tasks.step(seen, agents: agents, into: &orders)
        save()
        carryOutOrders()
        publish()
        return min(nextLook, work.now() + (isUrgent ? ServiceLoop.urgentInterval : ServiceLoop.interval))
    }

    private var nextLook: MonotonicInstant {
        guard lookedAt != .distantPast else { return lookedAt }
        let isCalm = seen.now - busyAt > ServiceLoop.calmInterval
        return max(judging.next, lookedAt + (isCalm ? ServiceLoop.calmInterval : ServiceLoop.interval))
    }

    private func readView() {
        let known = seen.view.liveset
        seen.view = shared.view
        seen.now = work.now()
        // Do not count a hanging loop as idle; its view is out of date.
        if seen.now - (seen.view.turnedAt ?? .distantPast) > ManagerLoop.idleInterval * 2 {
            seen.view.isIdle = false
        }
        if let known, lookedAt > seen.view.daemonAnsweredAt ?? .distantPast { seen.view.liveset = known }
        if !seen.view.isIdle { busyAt = seen.now }
        let tasks = seen.view.tasks
        // Fetch a fresh status before a new task begins.
        if tasks != seen.tasks {
            seen.tasks = tasks
            lookedAt = .distantPast
        }
    }

    private func look() {
        do throws(DaemonFailure) {
            seen.status = try daemon.status()
            // A daemon without an engine has a status, but no liveset.
            if let liveset = try? daemon.liveset() { seen.view.liveset = liveset }
        } catch {
            seen.status = nil
            seen.statusError = error.description
        }
        seen.now = work.now()
        seen.wallSeconds = work.wallMilliseconds / 1000
        seen.outlook = shared.outlook
        lookedAt = seen.now
        let mark = alerts.log.mark
        raiseAlerts(surveyed: surveyed)
        judging.ran(from: seen.now, to: work.now())
        if alerts.log.mark != mark { busyAt = seen.now }
        survey.step(seen, into: &orders)
        duty.step(seen, into: &orders)
        systemDisk.step(now: seen.now, into: &orders)
        rearming.step(seen, into: &orders)
        if seen.status != nil { runHooksForDaemonEvents() }
    }

    /// The faults of this host that its peers cannot see.
    private var surveyed: [Condition] {
        let found =
            (seen.status?.warnings ?? []) + survey.conditions(on: settings.host) + tasks.conditions
            + systemDisk.conditions(on: settings.host)
        return found.filter(\.severity.reducesProtection).ranked
    }

    private func handle(_ result: ServiceJob.Result) {
        switch result {
        case .agent(let id, let answer): step(.callEnded(id, answer))
        case .takeOver(let target, let error):
            if let alert = locks.ended(target, error: error, now: work.now()) {
                orders.append(.announce(alert))
            }
        case .survey(let findings): if survey.ended(findings) { lookedAt = .distantPast }
        case .duty(let found, let error): duty.ended(found, error: error, now: work.now())
        case .systemDisk(let error):
            systemDisk.ended(error: error, now: work.now())
            if error != nil { lookedAt = .distantPast }
        case .audit(let audit):
            tasks.ended(audit, on: settings.host, now: work.now())
            lookedAt = .distantPast
        case .save(let file, let error):
            saving.remove(file.name)
            if let error { log.warning("\(error); the manager's next run will not know this") }
        }
    }

    private func carryOutOrders() {
        for order in exchange(&orders, with: []) {
            switch order {
            case .begin(let job): work.begin(job)
            case .enable(let by):
                do throws(DaemonFailure) { try daemon.enable(by: by) } catch {
                    log.info("high availability is not switched on yet: \(error)")
                }
            case .pass(let id, let command):
                do throws(DaemonFailure) {
                    tasks.ended(id, error: nil, text: try daemon.order(command))
                } catch {
                    tasks.ended(id, error: error.description, code: error.code)
                }
            case .agents(let event):
                step(event)
                isUrgent = true
            case .announce(let alert):
                announce(alert)
                // Look again at once, because an agent that has lied is a problem of the pool.
                if alert.kind == .fenceAgentLied { lookedAt = .distantPast }
            }
        }
    }

    private var files: [ServiceFile] {
        [.trust(agents.trust), .incident(alerts.log.mark), .rearming(rearming.plan)]
    }

    /// Writes the files that have changed; each has at most one write in flight.
    private func save() {
        for file in files where file != saved[file.name] {
            guard saving.insert(file.name).inserted else { continue }
            saved[file.name] = file
            orders.append(.begin(.save(file)))
        }
    }

    private func publish() {
        var view = ServiceView()
        view.facts = survey.facts
        let surveyed = surveyed
        view.facts?.conditions = surveyed.isEmpty ? nil : surveyed
        view.facts?.storageDuty = duty.duty
        view.facts?.sshKeys = settings.sshKeys
        view.facts?.agentTrust = agents.trust.counters.isEmpty ? nil : agents.trust
        view.facts?.taskProgress = agents.verification.map { "level \($0.level.number): \($0.words)" }
        view.facts?.incident = alerts.log.mark
        view.answers = tasks.answers
        view.problems = alerts.problems
        view.agents = agents
        view.ownConditions = alerts.ownConditions
        view.conditions = alerts.conditions
        shared.publish(view)
    }
}
