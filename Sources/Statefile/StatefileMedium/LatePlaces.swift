package import PoolModel

/// The places of one host that a write which it gave up may still reach: its ballot sub-blocks, or the copies
/// of its pool record ([VIEW-3]).
///
/// Does not allocate once made.
package struct LatePlaces: Sendable {
    /// The places, as bits.
    package private(set) var bits: UInt8 = 0
    /// For each place: no write lands there by itself any more from then on.
    private var ends: [MonotonicInstant]

    /// No place yet, of `count`.
    package init(count: Int) {
        precondition(count <= 8, "a place has a bit")
        ends = Array(repeating: .distantPast, count: count)
    }

    /// Until when a write may still land in one of them by itself.
    package var latestEnd: MonotonicInstant { ends.max() ?? .distantPast }

    /// Whether `place` is one of them.
    package func contains(_ place: Int) -> Bool { bits & 1 << UInt8(place) != 0 }

    /// A write to `place` was given up now; it may land within `wait`, and later where the device says so.
    package mutating func add(_ place: Int, now: MonotonicInstant, wait: TimeSpan) {
        bits |= 1 << UInt8(place)
        ends[place] = now + wait
    }

    /// The device knows of no write that may still land: only those are left whose time is not over.
    package mutating func settle(now: MonotonicInstant) {
        for place in ends.indices where ends[place] <= now { bits &= ~(1 << UInt8(place)) }
    }
}
