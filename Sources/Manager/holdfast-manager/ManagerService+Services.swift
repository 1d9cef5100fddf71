import Config
import Control
import DaemonAPI
import FailoverPlanner
import LinuxPlatform
import Logging
import ManagerAPI
import ManagerCore
import ManagerRuntime
import PoolChange
import PoolModel

// The threads beside the manager's loop (docs/internals/architecture.md); they live as long as the process.
extension ManagerService {
    /// Starts the service loop, the planner, the hooks and the metrics, and adds their commands.
    func startServices(_ shared: ManagerSharedState, _ jobs: BlockingJobs, _ router: inout AdminRouter)
        throws(SystemError) -> MonitoringService
    {
        let hooks = try HookRunner(directory: hookDirectory, log: log.logger)
        try hooks.start()
        let monitoring = MonitoringService(settings: settings, shared: shared, log: log.logger)
        let outlets = AlertOutlets(sender: monitoring.sender, journal: log, hooks: hooks)
        let ssh = SSHAccess(settings, log: log.logger)
        try startServiceLoop(shared, jobs, outlets, ssh?.own)
        try ManagerService.startPlanner(shared, ssh)
        try monitoring.startEndpoint()
        monitoring.addCommands(to: &router)
        ManagerRouter.addServices(&router, shared, files: jobs.files)
        router.on(EventsCommand.self) { command, _ throws(AdminFailure) in
            outlets.history.report(since: command.since, limit: command.limit)
        }
        return monitoring
    }

    /// Hooks are beside the configuration file: /etc/holdfast/hooks.d.
    private var hookDirectory: String {
        let parts = settings.file.split(separator: "/", omittingEmptySubsequences: false).dropLast()
        return (parts + ["hooks.d"]).joined(separator: "/")
    }

    private func startServiceLoop(
        _ shared: ManagerSharedState,
        _ jobs: BlockingJobs,
        _ outlets: AlertOutlets,
        _ sshKeys: SSHKeys?
    )
        throws(SystemError)
    {
        var own = ServiceLoop.Settings(host: settings.host.name)
        own.agents = settings.fencing.agents
        own.agentCheckInterval = settings.fencing.agentCheckInterval
        for host in settings.pool?.hosts ?? [] { own.machines[host.name] = host.identity }
        own.sshKeys = sshKeys
        own.files = jobs.files.read { log.logger.warning("\($0)") }
        // Publish now, so that the control socket can list the agents before the loop's first turn.
        var first = ServiceView()
        first.agents = own.makeAgents()
        shared.publish(first)
        let (waker, socket, logger) = (
            try shared.makeActivityWaker(), settings.paths.daemonSocket, log.logger
        )
        _ = try PlatformThread.start(name: "hf-services", stackByteCount: 8 << 20) { [own] in
            let loop = ServiceLoop(
                settings: own,
                daemon: DaemonClient(path: socket, timeout: DaemonClient.serviceTimeout),
                work: LinuxWork(jobs, waker: waker),
                alerts: outlets,
                shared: shared,
                log: LoopLog(logger)
            )
            while true { _ = waker.wait(until: loop.turn()) }
        }
    }

    /// The planner has its own thread, because it can be slow on a large pool just when a host is lost.
    ///
    /// That thread wakes whenever the pool changes, so it also updates the SSH keys.
    private static func startPlanner(_ shared: ManagerSharedState, _ ssh: SSHAccess?) throws(SystemError) {
        let waker = try shared.makeActivityWaker()
        _ = try PlatformThread.start(name: "hf-planner", stackByteCount: 8 << 20) {
            var (planned, duty) = (-1, DutyCycle(longestPause: .seconds(30)))
            var ssh = ssh
            while true {
                let (isIdle, changes, begin) = (
                    shared.view.isIdle, shared.view.changeCount, BootClock().now()
                )
                ssh?.sync(shared.view)
                if exchange(&planned, with: changes) != changes { plan(shared) }
                duty.ran(from: begin, to: BootClock().now())
                if isIdle { Heap.trim() }
                _ = waker.wait(until: BootClock().now() + .seconds(isIdle ? 600 : 0.5))
                // Wait a little, so that most changes are complete and need only one plan.
                BootClock().sleep(until: max(duty.next, BootClock().now() + .milliseconds(500)))
            }
        }
    }

    /// Asks the planner again when the pool has changed.
    private static func plan(_ shared: ManagerSharedState) {
        let view = shared.view
        guard let liveset = view.liveset, let record = view.core?.newestRecord else { return }
        let pool = SavedPool(
            expecting: record,
            liveset: liveset,
            reports: view.reports,
            silent: view.core?.silentHosts ?? []
        )
        let failures = record.failuresToTolerateNow
        if let known = shared.outlook, known.pool == pool, known.failuresToTolerate == failures { return }
        if let outlook = PoolOutlook(pool, failuresToTolerate: failures) { shared.store(outlook) }
    }
}

extension DaemonSettings {
    /// The address at which other hosts reach this host's libvirtd.
    var migrationURI: String {
        guard manager.migratesOverSSH else { return manager.migrationURI ?? "qemu+tls://\(host.name)/system" }
        guard let address = heartbeat.networks.first?.bind.address, !address.isLinkLocal,
            address.bytes.contains(where: { $0 != 0 })
        else { return SSHKeys.uriPrefix + "\(host.name)/system" }
        return SSHKeys.uriPrefix + (address.isIPv6 ? "[\(address)]" : "\(address)") + "/system"
    }
}
