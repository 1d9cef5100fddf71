import ManagerAPI

/// The times in which this host's guests could not work.
///
/// The statefile is often away at such a time, so they are kept until a master has taken them.
struct StallLog {
    private(set) var open: [StartOrderID: GuestStall] = [:]
    /// What no master has taken, oldest first.
    private(set) var untaken: [GuestStall] = []
    private var number: Int64 = 0

    /// The shortest pause that is recorded, in seconds; a snapshot pauses a guest for a moment.
    private static let shortestPause: Int64 = 2
    private static let limit = 1024

    /// Continues with what the manager's former run could not hand over.
    ///
    /// After a boot, only the master can end a stall.
    mutating func recall(_ kept: [GuestStall], isSameBoot: Bool) {
        (untaken, number) = (kept, kept.last?.number ?? 0)
        for stall in kept where isSameBoot && stall.ended == nil { open[stall.orderID] = stall }
    }

    /// A guest cannot work; only the first cause counts, unless that turns out to be the host's isolation.
    mutating func lasts(_ found: GuestStall, now: Int64) {
        var stall = open[found.orderID] ?? found
        if found.cause == .isolated, stall.cause == .diskLost { (stall.cause, stall.number) = (.isolated, 0) }
        if stall.number == 0, stall.cause != .paused || now - stall.began.latest >= Self.shortestPause {
            publish(&stall, now)
        }
        open[found.orderID] = stall
    }

    mutating func works(_ orderID: StartOrderID, since: TimeRange) {
        guard var stall = open.removeValue(forKey: orderID), stall.number != 0 else { return }
        stall.ended = since
        publish(&stall, since.latest)
    }

    /// Forgets the orders that are over, and the stalls up to `taken`.
    mutating func keep(_ orderIDs: Set<StartOrderID>, taken: Int64) {
        number = max(number, taken)
        open = open.filter { orderIDs.contains($0.key) }
        untaken.removeAll { $0.number <= taken }
    }

    private mutating func publish(_ stall: inout GuestStall, _ now: Int64) {
        // The clock keeps the numbers above those of the manager's former run.
        number = max(number + 1, now * 1000)
        stall.number = number
        untaken.removeAll { $0.orderID == stall.orderID && $0.ended == nil }
        untaken = (untaken + [stall]).suffix(Self.limit)
    }
}
