import PoolModel

/// Keeps an endless series of rounds from filling a processor at real-time priority.
///
/// The engine repeats a round at once if that got only part of its work done. On a wiped statefile, every
/// round does. To the protocol, a pause is a slower disk.
struct RoundBrake {
    /// Far more rounds than a ballot needs.
    private static let burst = 50

    private let ioDeadline: TimeSpan
    private var count = 0
    private var readyAt = MonotonicInstant.distantPast

    init(ioDeadline: TimeSpan) { self.ioDeadline = ioDeadline }

    /// The end of the pause that follows this round; nil if none does.
    ///
    /// The pause counts from the round's beginning, so a slow disk gets none. A round whose reads have worked
    /// gets a short pause, because a ballot may wait.
    mutating func pause(afterRoundFrom begun: MonotonicInstant, to end: MonotonicInstant, hasRead: Bool)
        -> MonotonicInstant?
    {
        let spacing = ioDeadline / (hasRead ? 10 : 2)
        count = begun - readyAt < ioDeadline / 20 ? count + 1 : 0
        readyAt = count > Self.burst ? max(end, begun + spacing) : end
        return readyAt > end ? readyAt : nil
    }
}
