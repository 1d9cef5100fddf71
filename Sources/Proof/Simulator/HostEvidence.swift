import PoolModel

/// The evidence that one daemon run can have, as the oracles track it.
struct HostEvidence: BitwiseCopyable, Sendable {
    /// The run's nonce, as its heartbeats show it.
    private var nonce = RunNonce.none
    /// When each of the newest heartbeats went out, by sequence; never earlier than it was composed.
    private var sent = InlineArray<256, MonotonicInstant>(repeating: .distantPast)
    /// Issue time of the newest own heartbeat that another host answered with a grant or an all-lost echo.
    private(set) var newestPromise = MonotonicInstant.distantPast
    /// The host was acting as master when it froze, so it executes its pending decision when it resumes.
    var actsInHand = false

    mutating func record(_ run: RunNonce, _ sequence: UInt64, at now: MonotonicInstant) {
        nonce = run
        sent[Int(sequence % 256)] = now
    }

    /// Records an echo when a peer composes it; a late arrival cannot make it any newer.
    mutating func apply(_ echo: Echo) {
        guard echo.nonce == nonce else { return }
        newestPromise = max(newestPromise, sent[Int(echo.sequence % 256)])
    }
}
