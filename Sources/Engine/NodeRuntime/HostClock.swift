public import PoolModel

/// The host's boot clock, as the loops read it.
///
/// A loop reads the clock only after receiving its evidence ([TIME-4]). Reading does not block or allocate.
public protocol HostClock: ~Copyable {
    /// The current instant; never earlier than one given before.
    func now() -> MonotonicInstant
}

/// Wakes the thread that sleeps between two turns of a loop.
///
/// Any thread may call it; it does not block or allocate. A wake during a turn ends the next wait.
public protocol LoopWaker: AnyObject, Sendable {
    /// Ends the wait.
    func wake()
}
