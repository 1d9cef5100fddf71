package import PoolModel

/// The outcome of one question to a guest agent.
package enum GuestAgentAnswer: Sendable {
    case answered
    /// The question was never sent, because the agent still works for another caller.
    case busy
    case silent
}

/// Until when a guest's agent counts as responsive.
///
/// An agent does one thing at a time, and a file system freeze for a backup can take minutes. A guest can
/// also hang in such a job, so the job excuses the agent only for `busyLimit`.
package struct GuestAgentState {
    /// When the next question is due; `distantFuture` while one is open.
    package var dueAt = MonotonicInstant.distantPast
    private var answeredAt: MonotonicInstant?
    /// The last question has found the agent silent.
    private var isSilent = false
    /// When the agent last answered or was busy.
    private var excusedAt = MonotonicInstant.distantPast

    package static let busyLimit = TimeSpan.seconds(600)
    private static let interval = TimeSpan.seconds(2)

    package init() {}

    package mutating func record(_ answer: GuestAgentAnswer, now: MonotonicInstant) {
        dueAt = now + Self.interval
        if answer == .answered { answeredAt = now }
        if answer != .silent { excusedAt = now }
        isSilent = answer == .silent
    }

    /// The last instant at which the agent counted as responsive; nil if it has never answered.
    ///
    /// Silence counts only after a failed question, and not while one waits behind another caller's.
    package func lastResponsive(now: MonotonicInstant) -> MonotonicInstant? {
        answeredAt.map { min(isSilent ? excusedAt : now, $0 + Self.busyLimit) }
    }
}
