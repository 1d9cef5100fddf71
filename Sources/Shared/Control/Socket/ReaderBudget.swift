package import PoolModel

/// Gives each user a fifth of a thread's time, after a burst of one second.
///
/// It is the generic cell rate algorithm, with the time of an answer as its cost.
package struct ReaderBudget {
    private static let (share, burst) = (5, TimeSpan.seconds(1))
    /// When each user's past answers are paid for.
    private var paidAt: [UInt32: MonotonicInstant] = [:]

    package init() {}

    /// Whether the user may have another answer now.
    package func allows(_ user: UInt32, at now: MonotonicInstant) -> Bool {
        paidAt[user].map { $0 <= now + Self.burst * Self.share } ?? true
    }

    /// Records the time that an answer has taken.
    package mutating func charge(_ user: UInt32, from begun: MonotonicInstant, to ended: MonotonicInstant) {
        // A stopped process or a paused machine must not lock a user out for long.
        paidAt[user] = max(paidAt[user] ?? begun, begun) + min(ended - begun, Self.burst) * Self.share
    }
}
