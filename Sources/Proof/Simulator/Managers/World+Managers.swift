import DaemonAPI
import DaemonRules
import LivesetEngine
import ManagerAPI
import ManagerCore
import PoolModel

/// One run of a host's manager: the shipped loops over simulated ports.
final class ManagerRun {
    let loop: ManagerLoop
    let store: SimulatedRecordStore
    let services: (loop: ServiceLoop, ports: SimulatedServices)?
    /// When the manager's next turn is due, in nanoseconds of the world.
    var dueAt = Int64.max
    /// The manager's loop hangs.
    ///
    /// I/O in flight still completes.
    var isStopped = false

    private struct Clocks: HostPort {
        let clock: SimulatedBootClock
        let time: WorldTime
        let probes: SimulatedProbes

        func now() -> MonotonicInstant { clock.now }
        var wallSeconds: Int64 { time.nanoseconds / 1_000_000_000 }
        func missingStorages(of wanted: Set<String>, inUse: Set<String>) -> MissingStorages {
            probes.missing(of: wanted, inUse: inUse, now: now())
        }
        /// The simulated storage runs on other machines.
        func servers(statefile: String) -> StorageServers { StorageServers() }
        func gatePassages(of wanted: Set<String>) -> [String: GatePassage] { probes.passages(of: wanted) }
        func isReady(_ check: ReadinessCheck, vm: String, orderID: StartOrderID) -> Bool { true }
        func showLife() {}
        func shutDown(reboots: Bool) -> String? { "only a scenario switches a simulated host off" }
    }

    init(of host: SimulatedHost, _ hypervisor: SimulatedHypervisor, in world: World) {
        let name = world.hostNames[host.index.row]
        var settings = ManagerLoop.Settings(
            host: name,
            boot: "\(host.boot.rawValue)",
            readInterval: host.timing.recordReadInterval,
            migrationURI: "\(host.place)"
        )
        settings.mutation = host.settings.mutation
        hypervisor.diskMoves = []
        hypervisor.standby = SimulatedChecks()
        store = SimulatedRecordStore(of: host, in: world)
        let log = LoopLog { [unowned world, unowned host] _, text, _ in world.logManager(of: host, text) }
        services = world.hasServices ? ManagerRun.makeServices(of: host, in: world, log) : nil
        loop = ManagerLoop(
            settings: settings,
            daemon: SimulatedDaemonSocket(of: host, in: world),
            driver: hypervisor,
            store: store,
            host: Clocks(clock: host.bootClock, time: world.course, probes: SimulatedProbes(of: host)),
            operators: SimulatedOperator(of: host, in: world, services: services?.ports),
            copies: host.localCopy,
            drbd: SimulatedDRBD(of: host, in: world),
            log: log
        )
    }

    private static func makeServices(of host: SimulatedHost, in world: World, _ log: LoopLog)
        -> (ServiceLoop, SimulatedServices)
    {
        var settings = ServiceLoop.Settings(host: world.hostNames[host.index.row])
        (settings.agents, settings.files) = (world.fenceAgents, Array(host.serviceFiles.values))
        settings.mutation = host.settings.mutation
        // The operator has verified the agents with which the world began.
        var trust = AgentTrust()
        for level in FenceLevel.all(of: settings.agents) where level.agents[0].options.isEmpty {
            trust.set(level.proofID, isVerified: true)
        }
        settings.files.append(.trust(trust))
        let (ports, daemon) = (
            SimulatedServices(of: host, in: world), SimulatedDaemonSocket(of: host, in: world)
        )
        let loop = ServiceLoop(
            settings: settings,
            daemon: daemon,
            work: ports,
            alerts: ports,
            shared: ports,
            log: log
        )
        return (loop, ports)
    }
}

/// A manager's file in its state directory; a write takes no time.
final class SimulatedCopyFile: LocalCopyPort {
    var inherited: LocalCopy?
    /// The root file system takes no write, also none of libvirt.
    var isFull = false { didSet { if !isFull, let unsaved = unsaved.take() { inherited = unsaved } } }
    var unsaved: LocalCopy?
    var error: String? { unsaved == nil ? nil : "the disk is full" }
    func save(_ copy: LocalCopy) { if isFull { unsaved = copy } else { inherited = copy } }
}

/// The managers of a world that has VMs.
extension World {
    /// How long a manager sleeps while nothing changes.
    ///
    /// A slow host could delay it as much, and swarms run faster. The times of forecasts and of
    /// checks assume no slow host.
    private static let idlePause = TimeSpan.seconds(5)

    var hasManagers: Bool { !vmNames.isEmpty }

    func startManager(_ host: SimulatedHost) {
        guard let hypervisor = host.hypervisor, host.manager == nil, isInstalled(host) else { return }
        if isOverriding, requests.override?.host !== host { return restartManager(host) }
        hypervisor.news = []
        host.manager = ManagerRun(of: host, hypervisor, in: self)
        scheduleManager(host, at: time)
        if hasServices { queue.schedule(.serviceTurn, at: time, host: host.place, run: host.managerRun) }
    }

    func logManager(of host: SimulatedHost, _ text: String) {
        if managerLog.count == 10_000 { managerLog.removeFirst(5000) }
        managerLog.append((now, hostNames[host.index.row], text))
    }

    func endManager(_ host: SimulatedHost) {
        host.hypervisor?.peers = [:]
        host.manager.take()?.store.abandon()
        host.localCopy.unsaved = nil
        host.managerRun &+= 1
    }

    func managerEvent(_ event: WorldEvent, on host: SimulatedHost) {
        guard event.run == host.managerRun else { return }
        guard let manager = host.manager else { return startManager(host) }
        guard event.kind == .managerTurn ? manager.dueAt == time : manager.store.complete() else { return }
        manager.dueAt = .max
        guard !manager.isStopped else { return }
        guard host.asleepUntil <= time else { return scheduleManager(host, at: host.asleepUntil) }
        advanceMirrors()
        let next = host.clock.worldTime(of: manager.loop.turn())
        checkHeadline(on: host)
        checkProtection(on: host)
        checkForecast()
        recordReportableStalls(on: host)
        if manager.loop.ownsRecordArea { manager.store.start() }
        scheduleManager(
            host,
            at: time < managersBusyUntil || account.forecast != nil || !areChecksCurrent
                || host.hypervisor?.hungServers.isEmpty == false
                ? max(next, time + 1) : time + World.idlePause.nanoseconds
        )
    }

    /// Something changed, so all managers run at their own pace until each has read the record.
    func wakeManagers() {
        guard hasManagers else { return }
        let poll = ManagerLoop.pollInterval
        managersBusyUntil =
            time + (max(settings.timing.recordReadInterval, ManagerLoop.idleInterval) + poll).nanoseconds
        for host in hosts + clones where (host.manager?.dueAt ?? 0) > time + poll.nanoseconds {
            scheduleManager(host, at: time + managerRandom.span(.zero, poll).nanoseconds)
        }
    }

    private func scheduleManager(_ host: SimulatedHost, at instant: Int64) {
        guard let manager = host.manager, instant < manager.dueAt else { return }
        manager.dueAt = instant
        queue.schedule(.managerTurn, at: instant, host: host.place, run: host.managerRun)
    }

    /// What the daemon believes, from its manager's reports and from the guests' cgroup.
    ///
    /// Without managers, a host stands for one with VMs of the pool, unless it was emptied.
    func guestsSeen(on host: SimulatedHost) -> (running: Bool, isEmpty: Bool) {
        let running = host.guests != 0 || host.run?.guestTracker.mayRun == true
        return (
            running,
            !running
                && (hasManagers
                    ? host.run?.hasHeardManager == true
                    : host.isEmptied || settings.hosts.empty.contains(host.index))
        )
    }

    /// Kills all guests of a host, without its manager.
    func killGuests(_ host: SimulatedHost) {
        host.hypervisor?.killAll()
        host.guests = 0
    }
}
