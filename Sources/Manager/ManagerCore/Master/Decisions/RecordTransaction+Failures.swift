import DaemonAPI
import ManagerAPI
import PoolModel

/// The history of the hosts.
extension RecordTransaction {
    /// Records the losses that this host has seen, and what hosts know of their own failures after a boot.
    mutating func recordFailures() {
        for loss in input.liveset.losses { recordFailure(of: loss.index, incarnation: loss.number) }
        for row in input.liveset.rows {
            // Wait until the pool is done with the former incarnation; the host can boot before that.
            guard let incarnation = input.reports[row]?.formerFailure?.incarnation,
                input.liveset.members[row] ?? 0 > incarnation || !input.liveset.liveset.contains(row)
            else { continue }
            recordFailure(of: row, incarnation: incarnation)
        }
        for var failure in record.history.failures where failure.backAt == nil {
            guard let row = input.liveset.hosts.firstIndex(of: failure.host),
                input.liveset.members[row] ?? 0 > failure.incarnation
            else { continue }
            failure.backAt = input.wallSeconds
            add(.failure(failure, limit: input.budget.failureLimit))
        }
    }

    /// Adds a failure or what is new about it, and returns its number; nil if it is too old for the history.
    @discardableResult
    mutating func recordFailure(of row: Int, incarnation: UInt32) -> UInt64? {
        let (all, host, seen) = (record.history.failures, name(row), loss(of: row, incarnation: incarnation))
        let known = all.last { $0.host == host && $0.incarnation == incarnation }
        guard input.liveset.hasHost(row),
            known != nil || all.last(where: { $0.host == host })?.incarnation ?? 0 < incarnation
        else { return nil }
        let start = record.history.outagesSince ?? input.wallSeconds
        var failure =
            known
            ?? HostFailure(
                host: host,
                incarnation: incarnation,
                cause: .silent,
                began: end(of: row, incarnation: incarnation, since: start)
                    ?? TimeRange(start, input.wallSeconds)
            )
        if known == nil { failure.number = (all.last?.number ?? 0) + 1 }
        if [.silent, .crashed, .fenced].contains(failure.cause), HostFailure.Cause(seen) != .silent {
            failure.cause = HostFailure.Cause(seen)
        }
        if failure.cause == .silent, let former = input.reports[row]?.formerFailure,
            former.incarnation == incarnation
        {
            failure.cause = former.wasFenced ? .fenced : .crashed
        }
        // Skip fence reason that are already recorded, because a slot keeps them through later incarnations.
        if let words = seen?.fenceReason, failure.fenceReason == nil, failure.backAt == nil,
            ![.silent, .crashed].contains(failure.cause), !all.contains(where: { $0.fenceReason == words })
        {
            failure.fenceReason = words
        }
        if failure != known { add(.failure(failure, limit: input.budget.failureLimit)) }
        return failure.number
    }

    func loss(of host: Int, incarnation: UInt32) -> LossReport? {
        input.liveset.losses.first {
            $0.index == host && $0.number == incarnation && $0.certifiedAtNanoseconds > 0
        }
    }

    /// When an incarnation stopped serving its VMs, as far as its silence shows; nil if nothing does.
    ///
    /// The range begins at `start` if nothing proves that the incarnation was alive later.
    func end(of host: Int, incarnation: UInt32, since start: Int64) -> TimeRange? {
        let (beat, seen) = (
            lastBeat(of: host, incarnation: incarnation), loss(of: host, incarnation: incarnation)
        )
        let latest = min(
            input.wallSeconds,
            seen.map { wall(min($0.certifiedAtNanoseconds, $0.fencedAtNanoseconds ?? .max)) + 1 } ?? .max
        )
        // A slot's change is dated when it is read, which can be long after the write or the host's death.
        let knownAlive = [seen?.lastHeardAtNanoseconds.map(wall), beat].compactMap { $0 }.max() ?? start
        if let lost = seen?.storageLostAtNanoseconds.map(wall) {
            // The host resets a fixed time after it loses a guest's disk. If the times fit, it lost that disk
            // together with the statefile.
            let limit = record.settings.storageLossSeconds ?? RecordSettings.defaultStorageLossSeconds
            let isSameCable = seen?.fence == .guestDiskLost && latest - lost <= limit + 60
            return TimeRange(min(lost, knownAlive) - 1, isSameCable ? lost + 2 : latest)
        }
        // Use the last sign only if a silence followed; a host that was fenced or rebooted quickly had none.
        if let seen, seen.lastSignAtNanoseconds < seen.noticedAtNanoseconds, seen.removal != .partitioned,
            case let sign = wall(seen.lastSignAtNanoseconds), sign + 1 >= beat ?? 0
        {
            return TimeRange(min(sign, knownAlive) - 1, min(sign + 2, latest))
        }
        // Fall back on the manager's last beat, which reaches the statefile every few seconds.
        return beat.map {
            TimeRange($0, input.silent.contains(host) && seen != nil ? latest : min($0 + 5, latest))
        }
    }

    /// When the manager of that incarnation last showed what runs, in seconds since 1970.
    func lastBeat(of host: Int, incarnation: UInt32) -> Int64? {
        let report = input.reports[host]
        return report?.number == incarnation
            ? report?.beatWallSeconds
            : report?.formerIncarnation.flatMap { $0.number == incarnation ? $0.endedAt : nil }
    }

    /// An instant of this host's boot clock, in seconds since 1970.
    func wall(_ nanoseconds: Int64) -> Int64 {
        input.wallSeconds - (input.now.nanoseconds - nanoseconds) / 1_000_000_000
    }
}
