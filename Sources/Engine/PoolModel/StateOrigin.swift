/// The reference point of a relative hash, which gives the same state the same hash an hour later.
///
/// An instant is hashed by its age, and a sequence by its rank in its series. This loses nothing, because no
/// protocol rule depends on absolute time or message counts. Rules only compare instants with the present and
/// with each other, and sequences with each other. No rule compares an age with more than `horizon`, so all
/// greater ages count as equal.
public struct StateOrigin: Sendable {
    /// The sequence counters of a host, one per kind of message.
    public enum Series: Int, CaseIterable, Sendable {
        /// Rounds of the statefile that its engine started.
        case rounds
        /// Slots that the host wrote.
        case slots
        /// Ballot records that it wrote.
        case ballots
        /// Heartbeats that the host's present run sent.
        case heartbeats
    }

    private let now: MonotonicInstant
    private let horizon: TimeSpan
    /// The host whose state is hashed.
    var own = HostIndex(0)
    /// The sequences seen, per host and series; the low 16 bits of an entry hold its position in the state.
    private var met: [[UInt64]]
    private var metCount: UInt64 = 0

    /// Creates the origin for a pool of `rowCount` hosts.
    public init(now: MonotonicInstant, horizon: TimeSpan, rowCount: Int) {
        (self.now, self.horizon) = (now, horizon)
        met = Array(repeating: [], count: rowCount * Series.allCases.count)
    }

    /// Whether `instant` is older than every age that a rule compares.
    func isBeyondHorizon(_ instant: MonotonicInstant) -> Bool { now - instant >= horizon }

    /// The age of `instant`; the distant past and the distant future keep their values.
    func age(of instant: MonotonicInstant) -> Int64 {
        if instant == .distantPast || instant == .distantFuture { return instant.nanoseconds }
        return min(now - instant, horizon).nanoseconds
    }

    /// Records a sequence.
    mutating func meet(_ number: UInt64, _ series: Series, of host: HostIndex?) {
        precondition(number < 1 << 48, "a hash has room for sequences of 48 bits")
        metCount += 1
        met[(host ?? own).row * Series.allCases.count + series.rawValue].append(number << 16 | metCount)
    }

    /// The recorded sequences in sorted order: the position of each, and whether it exceeds the previous one.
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
