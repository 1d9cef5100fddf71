import PoolModel

/// Keeps an endless series of rounds from filling a processor at real-time priority.
///
/// The engine repeats a round at once if that got only part of its work done. On a wiped statefile, every
/// round does. To the protocol, a pause is a slower disk.
struct RoundBrake {
    /// Far more rounds than a ballot needs.
    private static let burst = 50

    private let spacing: TimeSpan
    private var count = 0
    private var readyAt = MonotonicInstant.distantPast

    /// After a burst, rounds begin `spacing` apart, so a disk that is slower than that gets no pause.
    init(spacing: TimeSpan) { self.spacing = spacing }

    /// The end of the pause that follows this round; nil if none does.
    mutating func pause(afterRoundFrom begun: MonotonicInstant, to end: MonotonicInstant) -> MonotonicInstant?
    {
        count = begun - readyAt < spacing / 5 ? count + 1 : 0
        readyAt = count > Self.burst ? max(end, begun + spacing) : end
        return readyAt > end ? readyAt : nil
    }
}
