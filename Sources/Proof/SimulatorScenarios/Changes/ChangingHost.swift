import LivesetEngine
import PoolChange
import PoolModel
import Simulator

/// One host of a `ChangingPool`: its disk, and the port of its `ChangeLoop`.
final class ChangingHost: ChangePort {
    let row: Int
    private unowned let pool: ChangingPool
    private var world: World { pool.world }

    // On its disk
    private var publicKey = ""
    private var inUse: PoolConfiguration?
    private var proposals: [UInt32: PoolConfiguration] = [:]

    // Of the daemon's run
    private(set) var loop: ChangeLoop?
    /// The configuration with which the run started.
    private(set) var running: PoolConfiguration?
    /// The configuration whose addresses the run uses.
    private(set) var addressed: PoolConfiguration?
    private var nonce: RunNonce?
    private var dueAt = MonotonicInstant.distantPast
    private var seen: (Epoch, UInt32, HostPhase)?
    var hasKnock = false
    var mayRestart = true

    init(row: Int, in pool: ChangingPool) { (self.row, self.pool) = (row, pool) }

    /// Makes this machine the host that `configuration` has in its row.
    func install(_ configuration: PoolConfiguration) {
        publicKey = configuration.hosts.first { $0.row == row }?.publicKey ?? ""
        use(configuration)
    }

    func submit(_ request: ChangeRequest) {
        guard let now = status()?.takenAt else { return }
        let basis: UInt32? = if case .settings = request.request { inUse?.id } else { nil }
        loop?.submit(request, basis: basis, now: now)
        dueAt = .distantPast
    }

    func turn() {
        guard let status = status(), let inUse else {
            loop = nil
            if world.hasPower(row), !world.isUp(row) { catchUp() }
            return
        }
        if status.incarnation.nonce != nonce || loop == nil {
            loop = ChangeLoop(inUse, own: HostIndex(row), port: self)
            (nonce, running, addressed, dueAt) = (status.incarnation.nonce, inUse, inUse, .distantPast)
        }
        if status.joinObstacle == .poolDisabled, !pool.staysDisabled { world.request(.enable, of: row) }
        let present = (status.newestEpoch, status.newestConfiguration, status.phase)
        guard hasKnock || status.takenAt >= dueAt || seen.map({ $0 == present }) != true else { return }
        seen = present
        dueAt = loop?.turn(now: status.takenAt) ?? .distantPast
    }

    /// What a daemon does before its engine starts; a removed host starts anyway, to test the engine.
    private func catchUp() {
        let fetched = readNotes(rowCount: .max)?.newest(after: inUse?.epoch ?? .max) {
            fetch(row: $0, isDecided: true)
        }
        if case .found(let newer) = fetched { use(newer) }
    }

    private func use(_ configuration: PoolConfiguration) {
        (inUse, proposals) = (configuration, [:])
        if pool.flaw != .keepsOldAddresses || addressed?.names != configuration.names {
            addressed = configuration
        }
        if configuration.epoch > pool.newest.epoch { pool.newest = configuration }
        if configuration.epoch == pool.newest.epoch, configuration.id != pool.newest.id {
            pool.fail("CONF-1", "two configurations have the epoch \(configuration.epoch)")
        }
        let keys = configuration.keys
        world.useKeys(
            row,
            current: UInt64(keys.current) ?? 0,
            previous: keys.other.flatMap { UInt64($0) },
            kept: Set(keys.kept.compactMap { UInt64($0) })
        )
        world.configure(row) {
            ($0.timing, $0.configuration) = (configuration.settings.times, configuration.id)
            $0.largestD = pool.largestD(of: configuration)
            $0.majorityLease = configuration.settings.majorityLease
            $0.largestMajorityLease = configuration.largestMajorityLease
        }
    }

    // MARK: ChangePort

    func status() -> EngineStatus? { world.status(of: row) }
    func request(_ request: OperatorRequest) -> Bool {
        world.request(request, of: row)
        return true
    }
    var wallSeconds: Int64 { world.now.nanoseconds / 1_000_000_000 }
    func newID() -> UInt32 { UInt32(truncatingIfNeeded: pool.chance.next()) | 2 }
    func newKey() -> String { "\(pool.chance.next())" }
    func log(_ text: String) { pool.log.append("\(world.now) lab row \(row): \(text)") }

    func readNotes(rowCount: Int) -> [Int: FoundNote]? {
        guard world.reachesStorage(row) else { return nil }
        let keys = [inUse?.keys.current, inUse?.keys.other]
        return pool.notes.filter { $0.key < rowCount }.mapValues {
            FoundNote($0.note, isAuthentic: keys.contains($0.key))
        }
    }

    func write(_ note: ChangeNote) {
        // One write in twenty is lost, or is undone by a late write.
        guard world.reachesStorage(row), !pool.chance.oneIn(20), let key = inUse?.keys.current else { return }
        pool.notes[row] = (note, key)
    }

    func publish(_ configuration: PoolConfiguration, isDecided: Bool) throws(ChangeRefusal) {
        guard world.reachesStorage(row) else { throw ChangeRefusal("the statefile does not answer") }
        if isDecided { pool.decided[row] = configuration } else { pool.proposed[row] = configuration }
    }

    func fetch(row other: Int, isDecided: Bool) -> Fetched {
        guard world.reachesStorage(row), let found = (isDecided ? pool.decided : pool.proposed)[other] else {
            return .nothing
        }
        return found.hosts.contains { $0.publicKey == publicKey }
            ? .found(found) : .excluded(epoch: found.epoch)
    }

    func recordsUnderOtherKeys() -> [String]? {
        guard world.reachesStorage(row) else { return nil }
        return pool.flaw == .keepsNoRecords
            ? [] : world.recordsUnderOtherKeys(of: row).sorted().map { "\($0)" }
    }

    func knock() {
        for host in pool.hosts where host.row != row && world.isLinked(from: row, to: host.row) {
            host.hasKnock = true
        }
    }

    func takeKnock() -> Bool {
        defer { hasKnock = false }
        return hasKnock
    }

    func examine(_ configuration: PoolConfiguration, members: [String]) -> Examination {
        proposals[configuration.id] = configuration
        return .fit
    }

    /// There are no sockets to close here.
    func endExaminations(except ids: Set<UInt32>) {}

    func stored(_ id: UInt32) -> PoolConfiguration? { proposals[id] }

    func apply(_ configuration: PoolConfiguration) throws(ChangeRefusal) -> Bool {
        use(configuration)
        return running?.settings.choice == configuration.settings.choice
            && running?.largestD == configuration.largestD
            && running?.settings.majorityLease == configuration.settings.majorityLease
            && running?.largestMajorityLease == configuration.largestMajorityLease
    }

    func restart() { if mayRestart { world.restartDaemon(row) } }

    func retire() {
        inUse = nil
        world.powerOff(row)
    }
}
