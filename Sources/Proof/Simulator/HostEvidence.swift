import PoolModel

/// What the oracles know of the evidence that one run of a host can have in hand.
struct HostEvidence: BitwiseCopyable, Sendable {
    /// The run's nonce, as its heartbeats show it.
    private var nonce = RunNonce.none
    /// When each of the newest heartbeats went out, by sequence; never earlier than it was composed.
    private var sent = InlineArray<256, MonotonicInstant>(repeating: .distantPast)
    /// Issue time of the newest own heartbeat that another host answered with a grant or an all-lost echo.
    private(set) var newestPromise = MonotonicInstant.distantPast
    /// It acted as master when it was stopped: what it does when it goes on, it has decided already.
    var actsInHand = false

    mutating func note(_ run: RunNonce, _ sequence: UInt64, at now: MonotonicInstant) {
        nonce = run
        sent[Int(sequence % 256)] = now
    }

    /// Another host has composed this echo; later than that it cannot arrive as anything newer.
    mutating func take(_ echo: Echo) {
        guard echo.nonce == nonce else { return }
        newestPromise = max(newestPromise, sent[Int(echo.sequence % 256)])
    }
}
