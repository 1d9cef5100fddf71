import ManagerAPI
import PoolModel

/// Tracks when and where a VM's start may be retried; the acting master keeps it in memory only.
///
/// A new master starts empty and retries at once, which is safe. It continues the failure counts from the
/// pool record.
struct StartPacing: Sendable {
    private var notBefore: [String: MonotonicInstant] = [:]
    private var bars: [String: [Int: MonotonicInstant]] = [:]
    /// The barred hosts that have reported an obstacle.
    private var obstructed: [String: Set<Int>] = [:]
    private var settledAt: [String: MonotonicInstant] = [:]
    private var orderedAt: [StartOrderID: MonotonicInstant] = [:]
    private var awaitedSince: [StartOrderID: MonotonicInstant] = [:]
    /// By host: when a VM last began to run there.
    var startedAt: [Int: MonotonicInstant] = [:]
    private var failedMoves: [String: Int] = [:]
    private var stayUntil: [String: MonotonicInstant] = [:]

    /// How long an unanswered start order holds back later restart groups.
    static let longestHold = TimeSpan.seconds(60)

    /// The wait after `failures` failures in a row: none after the first, then 5 s, 10 s, 20 s and so on.
    static func wait(failures: Int, longestSeconds: Int) -> TimeSpan {
        guard failures > 1 else { return .zero }
        let seconds = min(5 << min(failures - 2, 20), longestSeconds)
        return .milliseconds(seconds * 1000)
    }

    /// The VM's start failed on `host`: another host may try at once, this one after a while.
    mutating func startFailed(
        _ vm: String,
        on host: Int,
        failures: Int,
        longestSeconds: Int,
        now: MonotonicInstant
    ) {
        let wait = StartPacing.wait(failures: failures + 1, longestSeconds: longestSeconds)
        bars[vm, default: [:]][host] = now + wait
    }

    /// Ends the wait on each host whose obstacle has gone away.
    mutating func liftBars(_ vm: String, now: MonotonicInstant, isObstructed: (Int) -> Bool) {
        let present = Set(barredHosts(vm, now: now).filter(isObstructed))
        for host in (obstructed[vm] ?? []).subtracting(present) { bars[vm]?[host] = nil }
        obstructed[vm] = present.isEmpty ? nil : present
    }

    /// The VM's migration to `host` failed: it stays where it is for a while, and that host is left out for
    /// longer.
    mutating func moveFailed(_ vm: String, to host: Int, longestSeconds: Int, now: MonotonicInstant) {
        let count = (failedMoves[vm] ?? 0) + 1
        failedMoves[vm] = count
        stayUntil[vm] = now + StartPacing.wait(failures: count, longestSeconds: longestSeconds)
        bars[vm, default: [:]][host] =
            now + StartPacing.wait(failures: count + 2, longestSeconds: longestSeconds)
    }

    mutating func forgetFailedMoves(_ vm: String) {
        failedMoves[vm] = nil
        forgive(vm)
    }

    func failedMoveCount(_ vm: String) -> Int { failedMoves[vm] ?? 0 }

    /// Whether the VM must stay on its host for now.
    func mustStay(_ vm: String, now: MonotonicInstant) -> Bool {
        (stayUntil[vm] ?? .distantPast) > now
    }

    /// The VM ended by itself; after an early exit the next try waits.
    mutating func ended(_ vm: String, failures: Int, longestSeconds: Int, now: MonotonicInstant) {
        notBefore[vm] = now + StartPacing.wait(failures: failures, longestSeconds: longestSeconds)
    }

    /// Records that the VM first ran; later restart groups wait for `delay`.
    mutating func running(_ vm: String, delay: TimeSpan, now: MonotonicInstant) {
        settledAt[vm] = now + delay
        bars[vm] = nil
        notBefore[vm] = nil
        failedMoves[vm] = nil
    }

    mutating func ordered(_ orderID: StartOrderID, now: MonotonicInstant) { orderedAt[orderID] = now }

    /// A VM that an operator wants started or moved is not held back by what failed before.
    mutating func forgive(_ vm: String) {
        bars[vm] = nil
        notBefore[vm] = nil
        stayUntil[vm] = nil
    }

    /// Whether the VM must wait after what happened last.
    func mustWait(_ vm: String, now: MonotonicInstant) -> Bool {
        (notBefore[vm] ?? .distantPast) > now
    }

    /// The hosts that must not try the VM for now.
    func barredHosts(_ vm: String, now: MonotonicInstant) -> [Int] {
        (bars[vm] ?? [:]).filter { $0.value > now }.map(\.key)
    }

    /// Whether the VM's start delay still runs.
    func isInStartDelay(_ vm: String, now: MonotonicInstant) -> Bool {
        (settledAt[vm] ?? .distantPast) > now
    }

    /// Whether a start order still holds back later restart groups; an unknown order is timed from now.
    ///
    /// Orders wait for their turn on a host, so the time begins again with each VM that has started there.
    mutating func holdsBack(_ order: StartOrder, now: MonotonicInstant) -> Bool {
        min(age(of: order.orderID, now: now), now - (startedAt[order.host] ?? .distantPast))
            < StartPacing.longestHold
    }

    mutating func age(of orderID: StartOrderID, now: MonotonicInstant) -> TimeSpan {
        let since = orderedAt[orderID] ?? now
        orderedAt[orderID] = since
        return now - since
    }

    /// Whether the end of an order may still wait for its host's manager, which has just booted.
    mutating func mayWaitForReport(on orderID: StartOrderID, now: MonotonicInstant) -> Bool {
        let since = awaitedSince[orderID] ?? now
        awaitedSince[orderID] = since
        return now - since < ManagerReport.silence
    }

    /// Drops the state of all other VMs.
    mutating func keep(vms: Set<String>) {
        notBefore = notBefore.filter { vms.contains($0.key) }
        bars = bars.filter { vms.contains($0.key) }
        obstructed = obstructed.filter { bars[$0.key] != nil }
        failedMoves = failedMoves.filter { vms.contains($0.key) }
        stayUntil = stayUntil.filter { vms.contains($0.key) }
        settledAt = settledAt.filter { vms.contains($0.key) }
    }

    /// Drops the times of all other orders.
    mutating func keep(orderIDs: Set<StartOrderID>) {
        orderedAt = orderedAt.filter { orderIDs.contains($0.key) }
        awaitedSince = awaitedSince.filter { orderIDs.contains($0.key) }
    }
}
