import DaemonAPI
import PoolModel

/// What the loop has to read next.
struct ReadingState {
    /// When the last reading began, or `distantPast` if the next one is due at once.
    var begunAt = MonotonicInstant.distantPast
    /// The reading that is under way.
    var current: (scope: ReadingScope, since: MonotonicInstant)?
    /// The rows whose hosts have announced a change; nil if all areas must be read.
    var announced: Set<Int>?
    var absentReadAt = MonotonicInstant.distantPast
    /// Paces the readings of managers that are late; on slow storage all of them are.
    var late = DutyCycle(longestPause: absentInterval)
    var checkedAt = MonotonicInstant.distantPast

    /// How often the areas of hosts are read that are off.
    static let absentInterval = TimeSpan.seconds(5)
    /// How often this host's own area is checked for damage; that also keeps its session alive.
    static let checkInterval = TimeSpan.seconds(60)

    mutating func wantAll() {
        announced = nil
        begunAt = .distantPast
    }

    /// Ends the current reading, and returns whether it took all areas.
    mutating func end(now: MonotonicInstant) -> Bool {
        guard let (scope, since) = current.take() else { return false }
        if since >= late.next { late.ran(from: since, to: now) }
        return scope.rows == nil
    }
}

/// The loop reads only the areas that can have changed ([REC-4]).
extension ManagerLoop {
    func beginReading(_ now: MonotonicInstant) {
        guard reading.current == nil, now >= nextReading, let number = core?.beginReading() else { return }
        let scope = ReadingScope(
            rows: changedRows(now),
            checksOwnArea: now - reading.checkedAt >= ReadingState.checkInterval
        )
        if scope.checksOwnArea { reading.checkedAt = now }
        reading.current = (scope, now)
        reading.begunAt = now
        reading.announced = []
        store.read(number, scope)
    }

    /// Nil if a rule needs a reading of all areas, or if the slots cannot tell.
    private func changedRows(_ now: MonotonicInstant) -> Set<Int>? {
        guard let core, let liveset = view.liveset, let announced = reading.announced, !awaitsReading,
            liveset.canReport(liveset.own), core.agent.record?.isLogged == true,
            core.lastReading >= core.readingAfterDeath
        else { return nil }
        if case .surveying = core.role { return nil }
        let readsAbsent = now - reading.absentReadAt >= ReadingState.absentInterval
        if readsAbsent { reading.absentReadAt = now }
        let silent = core.silentHosts
        return announced.union(
            liveset.rows.filter { row in
                guard liveset.canReport(row) else {
                    return readsAbsent || liveset.liveset.contains(row) || !silent.contains(row)
                }
                guard let since = core.watch.unchangedAt(row) else { return true }
                return now - since >= AreaMonitor.lateness && now >= reading.late.next
            }
        )
    }

    /// An idle manager reads when it has asked the daemon, so that it wakes only once.
    var nextReading: MonotonicInstant {
        guard view.isIdle else {
            return reading.begunAt + (awaitsReading ? .milliseconds(100) : settings.readInterval)
        }
        return reading.begunAt < polledAt ? polledAt : nextPoll
    }

    func noteDamage() {
        guard let damaged = core?.damaged else { return }
        let words = damaged.sorted { $0.key < $1.key }.map {
            "the record area of \(name($0.key)) is damaged: \($0.value)"
        }
        settle("record-damage", words.isEmpty ? nil : words.joined(separator: "; "))
    }

    /// Whether this manager would learn of an order; if not, its slot must not call it alive.
    func canRead(_ now: MonotonicInstant) -> Bool {
        errors["record-reading"] == nil && now - (reading.current?.since ?? now) < ManagerState.beatInterval
    }
}
