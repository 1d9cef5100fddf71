/// From where a hash looks at a state, so that the same state an hour later hashes alike.
///
/// An instant counts by its age, a sequence by which others of its series are above and below it. That loses
/// nothing, because no rule of the protocol knows what time it is, or how many messages there were: rules
/// compare instants with the present and with each other, and sequences with each other. Nor does any rule
/// compare an age with more than `horizon`; two ages beyond it are one.
public struct StateOrigin: Sendable {
    /// What a host counts up with each new message of a kind.
    public enum Series: Int, CaseIterable, Sendable {
        /// Rounds of the statefile that its engine started.
        case rounds
        /// Slots that it wrote.
        case slots
        /// Ballot records that it wrote.
        case ballots
        /// Heartbeats that its present run sent.
        case heartbeats
    }

    private let now: MonotonicInstant
    private let horizon: TimeSpan
    /// The host whose state is hashed.
    var own = HostIndex(0)
    /// Per host and series, each sequence that was met: above 16 bits that tell where.
    private var met: [[UInt64]]
    private var metCount: UInt64 = 0

    /// The origin of a pool with so many rows.
    public init(now: MonotonicInstant, horizon: TimeSpan, rowCount: Int) {
        (self.now, self.horizon) = (now, horizon)
        met = Array(repeating: [], count: rowCount * Series.allCases.count)
    }

    /// Whether `instant` lies before every age that a rule compares.
    func isBeyondHorizon(_ instant: MonotonicInstant) -> Bool { now - instant >= horizon }

    /// How long ago `instant` was; what lies at either end of time stays there.
    func age(of instant: MonotonicInstant) -> Int64 {
        if instant == .distantPast || instant == .distantFuture { return instant.nanoseconds }
        return min(now - instant, horizon).nanoseconds
    }

    /// Takes note of a sequence.
    mutating func meet(_ number: UInt64, _ series: Series, of host: HostIndex?) {
        precondition(number < 1 << 48, "a hash has room for sequences of 48 bits")
        metCount += 1
        met[(host ?? own).row * Series.allCases.count + series.rawValue].append(number << 16 | metCount)
    }

    /// The order of all sequences that were met: where each stands, and whether it is above the one before.
    mutating func order() -> [UInt64] {
        var order: [UInt64] = []
        order.reserveCapacity(Int(metCount))
        for index in met.indices {
            met[index].sort()
            var last: UInt64 = 0
            for entry in met[index] {
                order.append((entry & 0xFFFF) << 1 | (entry >> 16 == last ? 0 : 1))
                last = entry >> 16
            }
        }
        return order
    }
}
