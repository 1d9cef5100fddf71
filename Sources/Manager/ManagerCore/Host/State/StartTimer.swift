import DaemonAPI
import ManagerAPI
import PoolModel

/// Limits how long a start order stays on a host, and paces the tries against a dead host's disk lock.
struct StartTimer {
    enum Step: Equatable {
        case attempt
        case wait
        /// Give the order back, so that another host can try.
        case giveUp(afterSeconds: Int)
    }

    private struct Start {
        var since: MonotonicInstant
        var triedAt = MonotonicInstant.distantPast
        var lock: StartDelay?
        var hasBegun = false
    }

    private var starts: [StartOrderID: Start] = [:]

    private static let lockInterval = TimeSpan.seconds(2)

    /// Decides what to do about an order now.
    ///
    /// `hasBegun` means that the hypervisor is starting the VM; a large VM needs minutes to get its memory.
    mutating func step(_ orderID: StartOrderID, hasBegun: Bool, now: MonotonicInstant) -> Step {
        var start = starts[orderID] ?? Start(since: now)
        defer { starts[orderID] = start }
        // Restart the timer when the guest is gone: only then does the driver tell why the start failed.
        if exchange(&start.hasBegun, with: hasBegun), !hasBegun { start.since = now }
        let limit = hasBegun ? 300 : 45
        guard now - start.since < .milliseconds(limit * 1000) else { return .giveUp(afterSeconds: limit) }
        guard !hasBegun else { return .attempt }
        guard start.lock == nil || now - start.triedAt >= StartTimer.lockInterval else { return .wait }
        start.triedAt = now
        return .attempt
    }

    /// Restarts the timer of an order that waits for its turn, or that the driver watches.
    mutating func queue(_ orderID: StartOrderID, now: MonotonicInstant) { starts[orderID]?.since = now }

    /// Why the order waits for a disk lock; nil if it does not.
    func lock(of orderID: StartOrderID) -> StartDelay? { starts[orderID]?.lock }

    /// Notes that a disk is locked.
    ///
    /// Returns false unless a dead host explains the lock.
    mutating func metLock(_ order: StartOrder, now: MonotonicInstant, wallSeconds: Int64) -> Bool {
        guard let owner = order.proofs.first?.host else { return false }
        let until = order.wallSeconds + DiskClient.lockSeconds
        let delay = StartDelay.diskLocked(owner: owner, until: until, isOverdue: wallSeconds > until)
        // The driver reports a try's failure at the next call, which starts nothing. So try again at once.
        starts[order.orderID] = Start(since: now, lock: delay)
        return true
    }

    mutating func keep(_ orderIDs: Set<StartOrderID>) { starts = starts.filter { orderIDs.contains($0.key) } }
}
