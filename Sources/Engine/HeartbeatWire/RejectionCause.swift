/// Why a datagram was dropped; each cause has a counter.
///
/// The cases are in the order of the verifier's checks. The checks before `wrongCode` cost a few comparisons,
/// so a flood of garbage is cheap. The later checks apply to datagrams that a holder of the pool key made.
public enum RejectionCause: UInt8, BitwiseCopyable, Sendable, CaseIterable {
    /// Shorter than any heartbeat.
    case tooShort = 0
    /// Longer than any heartbeat of this pool.
    case tooLong = 1
    /// The datagram is not a heartbeat.
    case wrongMagic = 2
    /// The datagram uses a newer format that this version must not read.
    case newerFormat = 3
    /// The datagram belongs to another generation or pool.
    case otherGeneration = 4
    /// The sender's row is not in the host table.
    case unknownSender = 5
    /// The datagram names this host as its sender.
    case ownSender = 6
    /// The datagram's source address belongs to a host other than the stated sender.
    case otherAddress = 7
    /// The datagram's message code matches no valid key.
    case wrongCode = 8
    /// The datagram is authentic but holds an invalid value.
    case wrongContent = 9
    /// The datagram's incarnation number is below the highest seen from that host ([INC-1]).
    case lowerIncarnation = 10
    /// The datagram comes from a daemon run that a newer run of the same number has replaced.
    case formerRun = 11
    /// The datagram comes from an unknown run, and no echo proves that run newer than the confirmed one.
    ///
    /// This applies to a restarted daemon's first heartbeats, and to replays from before this daemon started.
    case unconfirmedRun = 12
    /// The datagram is new, but a later heartbeat of the same run arrived first.
    case overtaken = 13
    /// The datagram comes from a known run, but its sequence is older than the replay window.
    case replayed = 14
}

/// Counts received datagrams by verdict; counts wrap after 2^64.
public struct HeartbeatCounters: BitwiseCopyable, Sendable {
    /// Handed to the engine.
    public internal(set) var accepted: UInt64 = 0
    /// Counts repeats of one of the last 64 heartbeats, such as the copies over the other networks.
    public internal(set) var duplicates: UInt64 = 0
    /// Accepted or duplicate heartbeats signed with the previous key, a sign that rotation is not complete.
    public internal(set) var underPreviousKey: UInt64 = 0
    private var rejected = InlineArray<15, UInt64>(repeating: 0)

    /// Creates counters at zero.
    public init() {}

    /// How many were dropped for `cause`.
    public subscript(cause: RejectionCause) -> UInt64 { rejected[Int(cause.rawValue)] }

    mutating func count(_ cause: RejectionCause) { rejected[Int(cause.rawValue)] &+= 1 }
}
