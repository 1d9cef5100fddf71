import LivesetEngine
import NodeRuntime
import PoolChange
import PoolModel

/// One machine's part in a created pool: its files, and the surroundings of the shipped `ChangeLoop`.
///
/// The machine reaches the statefile in no time while its path works. Every proposal passes its examination.
final class SimulatedChangePort: ChangePort {
    unowned let world: World
    unowned let host: SimulatedHost
    private let pool: CreatedPool
    private var row: Int { host.index.row }

    // What is stored on the machine's disk
    let identity: String
    /// The public halves of its host keys, newest first.
    private(set) var hostKeys: [String]
    var memory = StatefileMemory()
    private(set) var inUse: PoolConfiguration
    private var proposals: [UInt32: PoolConfiguration] = [:]

    // The state of the daemon's run
    private(set) var loop: ChangeLoop?
    /// The configuration with which the run started.
    private(set) var running: PoolConfiguration
    /// The configuration whose addresses the run uses.
    private(set) var addressed: PoolConfiguration
    /// When the next turn is due, in nanoseconds of the world.
    var dueAt = Int64.max
    var hasKnock = false
    /// The daemon runs without an engine, and looks for its statefile.
    private(set) var isWaiting = false
    /// The host's statefile is abandoned, or older than what it knows.
    private(set) var needsRecovery = false
    private var wantsRestart = false
    private var isRetired = false

    /// Makes the machine the host that `configuration` has in its row.
    init(of host: SimulatedHost, _ configuration: PoolConfiguration, _ pool: CreatedPool, in world: World) {
        (self.host, self.pool, self.world) = (host, pool, world)
        let own = configuration.host(inRow: host.index.row)
        (identity, hostKeys) = (own?.identity ?? "", [own?.publicKey ?? ""])
        (inUse, running, addressed) = (configuration, configuration, configuration)
    }

    /// Like `pool key rotate --host-key`, stores a new key; returns its public half.
    func addHostKey() -> String {
        let inForce = inUse.host(inRow: row)?.publicKey ?? ""
        hostKeys = ["\(world.time) of \(identity)"] + PoolHost.keptKeys(hostKeys, inForce: inForce)
        return hostKeys[0]
    }

    /// Prepares a run of the daemon, and returns whether it may start an engine.
    ///
    /// A host that was removed starts all the same, which tests the engine's own guard ([CONF-2]).
    func begin() -> Bool {
        checkMissedRecovery()
        let holdsNumber = host.file.map { $0.boot == host.boot && $0.mark == .held } ?? false
        let fetched = readNotes(rowCount: .max)?.newest(after: inUse.epoch) {
            fetch(row: $0, isDecided: true)
        }
        let mutation = host.settings.mutation
        if mutation.abandonmentForgotten, !holdsNumber { memory.order = nil }
        if let order = memory.pending(for: inUse) {
            // All attempts use one address here, so a host that has missed one need not hear of it from
            // peers.
            if case .found(let newer) = fetched, newer.recoveryCount >= order.count {
                (inUse, proposals) = (newer, [:])
            }
        } else if !holdsNumber, case .found(let newer) = fetched {
            (inUse, proposals) = (newer, [:])
        }
        let newest = world.disk(of: host).newest.map(\.newest.decided).max { $0.epoch < $1.epoch } ?? .zero
        needsRecovery =
            memory.pending(for: inUse) != nil
            || !holdsNumber && memory.isAhead(of: newest) && !mutation.restoredStatefileUsed
        let isLeftOut = inUse.recovery?.isOpen == true && inUse.vacant.contains(host.index)
        isWaiting = needsRecovery || isLeftOut || pool.isStatefileLost && !holdsNumber
        guard !isWaiting else { return false }
        (running, addressed, dueAt) = (inUse, inUse, .max)
        loop = ChangeLoop(inUse, own: host.index, port: self)
        loop?.mutation = mutation
        use(inUse)
        return true
    }

    /// The daemon has ended.
    func end() { loop = nil }

    private var hasAskedToRestart = false

    /// Runs one turn of the loop, and returns when the next is due.
    func turn() -> MonotonicInstant {
        wantsRestart = false
        if let status = status() { memory.record(status, rows: inUse.rowsUsed) }
        guard memory.pending(for: inUse) == nil else {
            pursueOrder()
            return host.now + .milliseconds(200)
        }
        let next = loop?.turn(now: host.now) ?? .distantFuture
        if isRetired {
            world.retire(host)
        } else if wantsRestart, !pool.cannotRestart.contains(host.index) {
            hasAskedToRestart = true
            _ = world.request(.restart(true), of: host)
            if host.run?.engineLoop.status().mayRestart ?? true { world.restart(host) }
        } else if exchange(&hasAskedToRestart, with: false), host.run?.isRestartPlanned == false {
            _ = world.request(.restart(false), of: host)
        }
        return next
    }

    /// Like the daemon's bridge, applies a stored decision before anybody else hears of its view.
    func sync(_ status: EngineStatus) {
        if let next = proposals[status.newestConfiguration], !next.vacant.contains(host.index) {
            _ = apply(next)
        }
    }

    private func use(_ configuration: PoolConfiguration) {
        if pool.flaw != .keepsOldAddresses || addressed.names != configuration.names {
            addressed = configuration
        }
        world.use(configuration, on: host, pool)
    }

    private var reachesStorage: Bool { host.path == .healthy }
    private var area: ChangeArea {
        get { world.disk(of: host).changes }
        set { world.disk(of: host).changes = newValue }
    }

    // MARK: ChangePort

    func status() -> EngineStatus? { host.run?.engineLoop.status() }
    func request(_ request: OperatorRequest) -> Bool { world.request(request, of: host) != nil }
    var wallSeconds: Int64 { world.time / 1_000_000_000 }
    func newID() -> UInt32 { UInt32(truncatingIfNeeded: pool.random.next()) | 2 }
    func newKey() -> String { "\(pool.random.next())" }
    func log(_ text: String) { pool.log.append("\(world.now) daemon of \(world.hostNames[row]): \(text)") }

    func readNotes(rowCount: Int) -> [Int: FoundNote]? {
        guard reachesStorage else { return nil }
        let keys = [inUse.keys.current, inUse.keys.other]
        return area.notes.filter { $0.key < rowCount }.mapValues {
            FoundNote($0.note, isAuthentic: keys.contains($0.key))
        }
    }

    func write(_ note: ChangeNote) {
        // One write in twenty is lost, or is undone by a late write.
        guard reachesStorage, !pool.random.oneIn(20) else { return }
        area.notes[row] = (note, inUse.keys.current)
    }

    func publish(_ configuration: PoolConfiguration, isDecided: Bool) throws(ChangeRefusal) {
        guard reachesStorage else { throw ChangeRefusal("the statefile does not answer") }
        if isDecided { area.decided[row] = configuration } else { area.proposed[row] = configuration }
    }

    func fetch(row other: Int, isDecided: Bool) -> Fetched {
        guard reachesStorage, let found = (isDecided ? area.decided : area.proposed)[other] else {
            return .nothing
        }
        return found.hosts.contains { hostKeys.contains($0.publicKey) }
            ? .found(found) : .excluded(epoch: found.epoch)
    }

    func recordsUnderOtherKeys() -> [String]? {
        guard reachesStorage else { return nil }
        return pool.flaw == .keepsNoRecords
            ? [] : world.recordsUnderOtherKeys(of: host).sorted().map { "\($0)" }
    }

    func knock() {
        guard !host.reachesOnlyStorage else { return }
        world.knock(at: world.all.without(host.index).subtracting(world.fabric.unreachable(from: host.index)))
    }

    func consumeKnock() -> Bool {
        defer { hasKnock = false }
        return hasKnock
    }

    func examine(_ configuration: PoolConfiguration, members: [String]) -> Examination {
        proposals[configuration.id] = configuration
        return .fit
    }

    /// There are no sockets to close here.
    func endExaminations(except ids: Set<UInt32>) {}

    func stored(_ id: UInt32) -> PoolConfiguration? { inUse.id == id ? inUse : proposals[id] }

    func apply(_ configuration: PoolConfiguration) -> Bool {
        if configuration.epoch > inUse.epoch {
            (inUse, proposals) = (configuration, [:])
            use(configuration)
        }
        return running.settings.choice == inUse.settings.choice && running.largestD == inUse.largestD
            && running.settings.majorityLease == inUse.settings.majorityLease
            && running.largestMajorityLease == inUse.largestMajorityLease
    }

    var isPortalDown: Bool { host.portals.dead != 0 }
    func restart() { wantsRestart = true }
    func retire() { isRetired = true }
}
