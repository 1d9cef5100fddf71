import DaemonAPI
import PoolModel

/// Reads only the record areas that can have changed ([REC-4]).
final class RecordReader: LoopPart {
    let shared: LoopState
    private let store: any RecordPort
    /// When the last reading began, or `distantPast` if the next one is due at once.
    private var begunAt = MonotonicInstant.distantPast
    /// The reading that is under way.
    private(set) var current: (scope: ReadingScope, since: MonotonicInstant)?
    /// The rows whose hosts have announced a change; nil if all areas must be read.
    private var announced: Set<Int>?
    private var absentReadAt = MonotonicInstant.distantPast
    /// Paces the readings of managers that are late; on slow storage all of them are.
    private var late = DutyCycle(longestPause: RecordReader.absentInterval)
    private var checkedAt = MonotonicInstant.distantPast
    /// When the daemon was last asked.
    private var polledAt = MonotonicInstant.distantPast

    /// How often to read the areas of hosts that are off.
    private static let absentInterval = TimeSpan.seconds(5)
    /// How often this host's own area is checked for damage; that also keeps its session alive.
    private static let checkInterval = TimeSpan.seconds(60)

    init(_ shared: LoopState, store: any RecordPort) {
        self.shared = shared
        self.store = store
    }

    /// Makes a reading due at once, with these rows besides those that have changed.
    func want(_ rows: Set<Int>) {
        announced?.formUnion(rows)
        begunAt = .distantPast
    }

    func recordPoll(at now: MonotonicInstant) { polledAt = now }

    /// The current reading has failed, so the next one takes all areas.
    func recordFailure() {
        current = nil
        announced = nil
    }

    func wantAll() {
        announced = nil
        begunAt = .distantPast
    }

    /// Ends the current reading, and returns whether it took all areas.
    func end(now: MonotonicInstant) -> Bool {
        guard let (scope, since) = current.take() else { return false }
        late.mayHaveRun(from: since, to: now)
        return scope.rows == nil
    }

    /// With `isAwaited`, a start waits for a reading of all areas.
    func beginReading(isAwaited: Bool, _ now: MonotonicInstant) {
        guard current == nil, now >= nextReading(isAwaited: isAwaited), let number = core?.beginReading()
        else { return }
        let scope = ReadingScope(
            rows: isAwaited ? nil : changedRows(now),
            checksOwnArea: now - checkedAt >= RecordReader.checkInterval
        )
        if scope.checksOwnArea { checkedAt = now }
        current = (scope, now)
        begunAt = now
        announced = []
        store.read(number, scope)
    }

    /// The rows to read; nil if a rule needs all areas, or if the slots do not show which have changed.
    private func changedRows(_ now: MonotonicInstant) -> Set<Int>? {
        guard let core, let liveset = view.liveset, let announced = self.announced,
            liveset.canReport(liveset.own), core.orders.record != nil,
            core.lastReading >= core.readingAfterDeath
        else { return nil }
        if case .surveying = core.role { return nil }
        let readsAbsent = now - absentReadAt >= RecordReader.absentInterval
        if readsAbsent { absentReadAt = now }
        let silent = core.silentHosts
        return announced.union(
            liveset.rows.filter { row in
                guard liveset.canReport(row) else {
                    return readsAbsent || liveset.liveset.contains(row) || !silent.contains(row)
                }
                guard let since = core.areaMonitor.unchangedAt(row) else { return true }
                return now - since >= AreaMonitor.lateness && now >= late.next
            }
        )
    }

    /// An idle manager reads when it has asked the daemon, so that it wakes only once.
    func nextReading(isAwaited: Bool) -> MonotonicInstant {
        guard view.isIdle else {
            return begunAt + (isAwaited ? .milliseconds(100) : settings.readInterval)
        }
        return begunAt < polledAt ? polledAt : nextPoll
    }

    func recordDamage() {
        guard let damaged = core?.damaged else { return }
        let words = damaged.sorted { $0.key < $1.key }.map {
            "the record area of \(name($0.key)) is damaged: \($0.value)"
        }
        settle(.recordDamage, words.isEmpty ? nil : words.joined(separator: "; "))
    }

    /// Whether this manager would learn of an order; if not, its slot must not call it alive.
    func canRead(_ now: MonotonicInstant) -> Bool {
        errors[.recordReading] == nil && now - (current?.since ?? now) < ManagerState.beatInterval
    }

    var nextPoll: MonotonicInstant {
        polledAt + (view.isIdle ? ManagerLoop.idleInterval : ManagerLoop.pollInterval)
    }

    /// Starts afresh on areas that were just opened.
    func restart(now: MonotonicInstant) {
        wantAll()
        current = nil
        absentReadAt = .distantPast
        checkedAt = now
    }
}
