import DaemonAPI
import FailoverPlanner
import ManagerAPI
import ManagerCore
import PoolModel

/// The workers, the alert outlets and the shared state of one run of a manager's `ServiceLoop`.
final class SimulatedServices: WorkPort, AlertPort, ServiceSharedPort {
    private unowned let world: World
    private unowned let host: SimulatedHost
    /// The jobs that run, each with its last step and its end in nanoseconds of the world.
    private var jobs: [(callID: Int?, endsAt: Int64, end: () -> ServiceJob.Result)] = []
    var managerView: ManagerView
    private(set) var published = ServiceView()

    let outlook: PoolOutlook? = nil
    let hasReceivers = true
    let resolveAfter = TimeSpan.seconds(60)

    init(of host: SimulatedHost, in world: World) {
        (self.host, self.world) = (host, world)
        managerView = ManagerView(host: world.hostNames[host.index.row])
    }

    var nextEnd: Int64 { jobs.map(\.endsAt).min() ?? .max }

    // MARK: Workers

    func now() -> MonotonicInstant { host.now }
    var wallMilliseconds: Int64 { world.time / 1_000_000 }

    func begin(_ job: ServiceJob) {
        func add(call: Int? = nil, after span: TimeSpan, _ end: @escaping () -> ServiceJob.Result) {
            jobs.append((call, world.time + span.nanoseconds, end))
        }
        switch job {
        case .agent(let call):
            let (answer, took) = world.runAgent(call, on: host)
            add(call: call.id, after: took) { .agent(id: call.id, answer) }
        case .takeOver(let target):
            add(after: world.managerRandom.span(.zero, .seconds(1))) { [unowned self] in
                .takeOver(target, error: world.takeOver(target, by: host, reports: managerView.reports))
            }
        case .survey(let withWatchdog):
            let found = HostFindings(
                storage: HostStorage(nfsMounts: world.mounts(of: host)),
                watchdogObstacles: withWatchdog ? [] : nil
            )
            add(after: .milliseconds(1)) { .survey(found) }
        // The simulated Ceph runs on other machines.
        case .duty: add(after: .milliseconds(1)) { .duty(nil, error: nil) }
        case .save(let file):
            add(after: .milliseconds(10)) { [unowned host] in
                host.serviceFiles[file.name] = file
                return .save(file, error: nil)
            }
        case .trySystemDisk: add(after: .milliseconds(10)) { .systemDisk(error: nil) }
        case .audit: preconditionFailure("the simulated operator asks for no audit")
        }
    }

    func cancel(call id: Int) { jobs.removeAll { $0.callID == id } }

    func consumeResults() -> [ServiceJob.Result] {
        let ended = jobs.filter { $0.endsAt <= world.time }
        jobs.removeAll { $0.endsAt <= world.time }
        return ended.map { $0.end() }
    }

    // MARK: Alerts

    func log(_ event: EventReport) {
        world.fencing.alerts.append((event.name, event.fields["SUBJECT"] ?? ""))
        world.logManager(of: host, event.message)
    }

    // A simulated host has no history, no hooks and no receivers.
    func show(_ event: EventReport) {}
    func runHooks(for event: EventReport) {}
    func submit(_ incidents: [Incident], isSender: Bool) {}

    // MARK: Shared state

    var view: ManagerView {
        var view = managerView
        // The world skips the turns of an idle manager, which must not look as if it hung.
        if host.manager?.isStopped == false { view.turnedAt = host.now }
        return view
    }

    func consumeRearmingPlans() -> [RearmingPlan?] { [] }

    func publish(_ view: ServiceView) {
        if view.facts != published.facts || view.answers != published.answers { world.wakeManagers() }
        published = view
    }
}

extension World {
    /// Whether the world runs the service loop; without these features it would decide nothing that an oracle
    /// checks.
    var hasServices: Bool {
        settings.hosts.hasFenceAgents || settings.hosts.hasNFSLocks || settings.hosts.hasRBDDisks
    }

    /// Runs a turn of the service loop, which has its own thread, so it also turns while the manager's loop
    /// hangs.
    func serviceTurn(_ event: WorldEvent, on host: SimulatedHost) {
        guard event.run == host.managerRun, let services = host.manager?.services else { return }
        var next = host.asleepUntil
        if next <= time {
            next = host.clock.worldTime(of: services.loop.turn())
            next = min(next, services.ports.nextEnd)
        }
        queue.schedule(.serviceTurn, at: max(next, time + 1), host: host.place, run: event.run)
    }

    /// The subjects of the alerts of one kind that any manager has sent.
    package func alerted(_ name: String) -> [String] {
        fencing.alerts.filter { $0.name == name }.map(\.subject)
    }
}
