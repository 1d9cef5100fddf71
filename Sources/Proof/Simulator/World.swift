import HeartbeatWire
package import LivesetEngine
import ManagerAPI
import ManagerCore
package import PoolModel
import RuntimeFakes
import StatefileLayout

/// A pool of hosts that run the production daemon loops over a simulated disk, network, watchdog and clock.
///
/// One seed determines everything, and time passes only in `run`. Each fault is a method
/// (World+Faults.swift). Oracles check the engines' claims after every step (World+Oracles.swift). The first
/// false claim stops the world: see `violation` and `report`.
package final class World {
    package internal(set) var settings: WorldSettings
    /// What happened so far.
    package internal(set) var trace = Trace()
    /// The first promise that was broken, as a sentence; nil while all hold.
    package internal(set) var violation: String?
    let course = WorldTime()
    var random: SeededRandom
    var queue = EventQueue()
    let recordCoding = SimulatedCoding()
    /// Writes of managers fail this often, besides the faults of the storage; 0 for never.
    package var recordWritesFailOneIn = 0
    let hosts: [SimulatedHost]
    /// Extra machines that run under the name of an existing host (World+Clones.swift).
    var clones: [SimulatedHost] = []
    var cephClientCount: UInt32 = 0
    var disk: SharedDisk
    /// The newest snapshot of the statefile.
    var snapshot: SharedDisk?
    let operations: OperationPool
    var fabric: NetworkFabric
    let datagrams: DatagramPool
    let archive: DatagramArchive
    let heartbeatCodec: HeartbeatCodec
    var oracle: OracleMemory
    let hostNames: [String]
    /// The protected VMs.
    ///
    /// A world without any has no managers.
    let vmNames: [String]
    /// Managers have their own random numbers, so that they do not shift those of the engines.
    var managerRandom: SeededRandom
    var managersBusyUntil: Int64 = 0
    var managerLog: [(time: TimeSpan, host: String, text: String)] = []
    var requests = OperatorIntents()
    var fencing = FencingDevices()
    var outages = OutageTimes()
    /// The values of the storage counters on the VMs' share, by their names.
    var storageCounters: [String: Int64] = [:]
    /// How often each VM has begun to run.
    var vmRuns: [Int]
    var truth = VMTruths()
    /// The mirrors by path.
    var mirrors: [String: SimulatedMirror] = [:]
    var explainedOrders: Set<HistoryKey> = []
    var finishedOrders: Set<StartOrderID> = []
    var account = TrueAccount()
    /// Nil if the pool has a fixed host table.
    package internal(set) var pool: CreatedPool?
    var features = FeatureLog()
    var scripts: [@Sendable (World) -> Void] = []
    /// How often everything was repaired; a fault that is still to begin does not outlive that.
    var repairCount = 0
    /// A view has marked a host for a restart.
    var hasPlannedRestarts = false
    /// The clauses reached by finished runs and by the world's own components; see `reached`.
    var passed = ClauseSet()
    /// Every death certificate that any host issued.
    package internal(set) var certificates: [DeathCertificate] = []
    /// How often hosts were reset, by cause.
    var resets: [ResetCause: Int] = [:]
    var fencedPerHost: [Int]
    /// How often a ballot record landed whose proposal differs from another host's in the same instance.
    package internal(set) var rivalProposals = 0
    /// How many events were carried out.
    package private(set) var eventCount = 0

    /// Creates a fault-free world whose hosts all power on at the start.
    package convenience init(seed: UInt64, hosts: Int, timing: Timing = Timing(.fast)) {
        self.init(WorldSettings(seed: seed, hosts: hosts, timing: timing))
    }

    package init(_ settings: WorldSettings) {
        self.settings = settings
        random = SeededRandom(seed: settings.seed)
        let generation = PoolGeneration(UInt128(settings.seed) << 64 | 0xF00D)
        disk = SharedDisk(
            hostCount: settings.hostCount,
            blockBytes: settings.storage.blockBytes,
            generation: generation,
            key: World.keyAtStart,
            largestD: settings.timing.certainlyDead
        )
        let geometry = disk.codec.geometry
        operations = OperationPool(recordBytes: max(geometry.slotBytes, geometry.ballotBytes))
        fabric = NetworkFabric(
            hostCount: settings.hostCount,
            networkCount: settings.network.count,
            seed: settings.seed
        )
        heartbeatCodec = HeartbeatCodec(generation: generation, hostCount: settings.hostCount)
        datagrams = DatagramPool(largestBytes: heartbeatCodec.largestBytes)
        archive = DatagramArchive(hostCount: settings.hostCount, room: datagrams.room)
        oracle = OracleMemory(hostCount: settings.hostCount)
        precondition(settings.hosts.guests < 63, "a world has fewer than 63 protected VMs")
        hostNames = (1...settings.hostCount).map { "lab\($0)" }
        vmNames = (0..<settings.hosts.guests).map { "vm\($0)" }
        vmRuns = vmNames.map { _ in 0 }
        managerRandom = SeededRandom(seed: ~settings.seed)
        disk.areas = hostNames.map { _ in .blank }
        fencedPerHost = Array(repeating: 0, count: settings.hostCount)
        hosts = (0..<settings.hostCount).map { [course] in
            var engine = EngineSettings(
                own: HostIndex($0),
                hostCount: settings.hostCount,
                timing: settings.timing,
                largestD: settings.timing.certainlyDead
            )
            (engine.majorityLease, engine.largestMajorityLease) = (
                settings.majorityLease, settings.majorityLease
            )
            return SimulatedHost(index: HostIndex($0), place: $0, settings: engine, time: course)
        }
        if settings.hosts.areCountersAged { ageCounters() }
        for host in hosts {
            host.provesGuestStop = settings.hosts.provesGuestStop
            givePower(host)
        }
    }

    /// The key that all hosts of the pool have at its start.
    package static let keyAtStart: UInt64 = 0x5EED

    /// The authenticator with the host's keys.
    func authenticator(of host: SimulatedHost) -> SumAuthenticator {
        SumAuthenticator(key: host.key, previous: host.previousKey, kept: host.keptRecords)
    }

    /// Nanoseconds since the start of the world.
    var time: Int64 {
        get { course.nanoseconds }
        set { course.nanoseconds = newValue }
    }

    /// How much time has passed.
    package var now: TimeSpan { TimeSpan(nanoseconds: time) }

    /// Every row of the statefile; see also `poolHosts`.
    package var all: HostSet { HostSet(first: settings.hostCount) }

    /// Changes the settings for the next start of a host's engine: policy, weight, limits.
    package func configure(_ host: Int, _ change: (inout EngineSettings) -> Void) {
        change(&hosts[host].settings)
    }

    /// Runs until `length` is over or a promise is broken.
    package func run(for length: TimeSpan) {
        let end = time + length.nanoseconds
        while violation == nil, let event = queue.next(upTo: end) { carryOut(event) }
        if violation == nil { time = end }
    }

    /// Runs until `condition` holds, checking after every event; returns false on timeout.
    @discardableResult
    package func run(atMost limit: TimeSpan, until condition: (World) -> Bool) -> Bool {
        if condition(self) { return true }
        let end = time + limit.nanoseconds
        while violation == nil, let event = queue.next(upTo: end) {
            carryOut(event)
            if condition(self) { return true }
        }
        if violation == nil { time = end }
        return false
    }

    /// Schedules `act` for `instant` after the world's start, or for now if that is in the past.
    package func at(_ instant: TimeSpan, do act: @escaping @Sendable (World) -> Void) {
        scripts.append(act)
        queue.schedule(.script, at: max(time, instant.nanoseconds), item: scripts.count - 1)
    }

    private func carryOut(_ event: WorldEvent) {
        time = event.time
        eventCount += 1
        if time >= features.nextSampleAt { sampleFeatures() }
        let host = machine(event.host)
        switch event.kind {
        case .script:
            scripts[Int(event.item)](self)
            for host in hosts + clones { settle(host) }
        case .ioReachesDisk: reachDisk(Int(event.item))
        case .ioCompletes: completeOperation(Int(event.item))
        case .tearMends: mendTear(Int(event.item))
        case .deliver: deliver(Int(event.item), to: host)
        case .managerTurn, .recordIOCompletes: managerEvent(event, on: host)
        case .serviceTurn: serviceTurn(event, on: host)
        case .recordWriteLands: landLateRecordWrites(of: host)
        case .hypervisorAdvances: host.hypervisor?.advance()
        case .changeTurn: changeTurn(host)
        case .joinTurn: pursueJoin()
        case .watchdogExpires: watchdogExpires(host, epoch: event.run)
        case .boots, .daemonStarts, .engineTurn, .fenceTurn, .roundDeadline, .thaws, .threadRuns,
            .persistDone, .persistFailed, .guestsStopped, .linksSeen, .gateTurn:
            if event.run == host.runNumber { carryOut(event, on: host) }
        }
        settle(host)
    }

    /// Handles an event that belongs to one daemon run or one power cycle of a host.
    private func carryOut(_ event: WorldEvent, on host: SimulatedHost) {
        switch event.kind {
        case .boots: kernelIsUp(host)
        case .daemonStarts: daemonStarts(host)
        case .engineTurn: engineTurnIsDue(host, at: event.time)
        case .fenceTurn: fenceTurnIsDue(host, at: event.time)
        case .roundDeadline: roundDeadline(host, round: event.item)
        case .threadRuns: runNow(DaemonThreads(rawValue: UInt8(event.item)), of: host)
        case .thaws: thaw(host)
        case .persistDone: persistIsDone(host)
        case .persistFailed: persistHasFailed(host)
        case .guestsStopped: guestsAreStopped(host)
        case .linksSeen: seeLinks(host)
        case .gateTurn: if host.run?.gateTurnAt == event.time { gateTurn(host) }
        case .script, .ioReachesDisk, .ioCompletes, .tearMends, .deliver, .watchdogExpires, .managerTurn,
            .recordIOCompletes, .recordWriteLands, .serviceTurn, .changeTurn, .joinTurn, .hypervisorAdvances:
            preconditionFailure("events of the world are carried out by the world")
        }
    }

    /// Adds a host's event to the trace; only `World+Clones.swift` logs events of clones.
    func addToTrace(_ what: Happening, on host: SimulatedHost) {
        host.announcedAt = time
        switch what {
        case .started, .phaseChanged, .viewAdopted, .certified, .mastership, .storageBack:
            wakeManagers()
            wakeChanges(host)
        default: break
        }
        guard host.place < settings.hostCount else { return }
        trace.record(what, on: host.index, at: time)
    }

    /// Records the first broken promise; the world stops there.
    func broken(_ promise: String, _ figures: @autoclosure () -> String) {
        guard violation == nil else { return }
        violation = "[\(promise)] \(figures()) at \(now), seed \(settings.seed)"
    }

    /// What went wrong and the last events before it; for failure messages of tests.
    package var report: String { reportTail(80) }

    /// As `report`, with `count` events.
    package func reportTail(_ count: Int) -> String {
        "seed \(settings.seed), \(settings.hostCount) hosts, \(now): \(violation ?? "no promise broken")\n"
            + managerLog.suffix(count / 4).map { "\($0.time) manager of \($0.host): \($0.text)\n" }.joined()
            + (pool?.log.suffix(count / 8) ?? []).map { $0 + "\n" }.joined()
            + trace.tail(count) + "\n" + standings
    }
}
