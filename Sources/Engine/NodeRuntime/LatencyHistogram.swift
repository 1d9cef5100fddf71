public import PoolModel

/// Counts lengths of time in fixed buckets, without allocating.
public struct LatencyHistogram: BitwiseCopyable, Sendable {
    /// The number of buckets that have an upper bound; one more holds everything longer.
    public static var boundCount: Int { 15 }
    private var counts = InlineArray<16, UInt64>(repeating: 0)
    /// The sum of all times, in microseconds.
    public private(set) var sumMicroseconds: UInt64 = 0
    /// The longest time.
    public private(set) var longest = TimeSpan.zero

    /// Creates an empty histogram.
    public init() {}

    /// The inclusive upper bound of a bucket: 1, 2.5, 5, 10, 25 ms and so on, up to 50 s.
    public static func bound(_ bucket: Int) -> TimeSpan {
        var nanoseconds: Int64 = bucket % 3 == 0 ? 1_000_000 : bucket % 3 == 1 ? 2_500_000 : 5_000_000
        for _ in 0..<bucket / 3 { nanoseconds *= 10 }
        return TimeSpan(nanoseconds: nanoseconds)
    }

    /// How many times fell into `bucket`, which is 0 to `boundCount`.
    public subscript(bucket: Int) -> UInt64 { counts[bucket] }

    /// Counts one time; a negative one counts as zero.
    public mutating func add(_ time: TimeSpan) {
        var bucket = 0
        while bucket < Self.boundCount, time > Self.bound(bucket) { bucket += 1 }
        counts[bucket] &+= 1
        sumMicroseconds &+= UInt64(max(time.nanoseconds, 0) / 1000)
        longest = max(longest, time)
    }
}
