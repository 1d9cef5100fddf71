package import PoolModel

/// The ballot sub-blocks of one host that a late write may still reach ([VIEW-3]).
///
/// This type does not allocate after `init`.
package struct LatePlaces: Sendable {
    /// The places, as bits.
    package private(set) var bits: UInt8 = 0
    /// For each place, the end of its waiting time.
    private var ends: [MonotonicInstant]

    /// An empty set for `count` places.
    package init(count: Int) {
        precondition(count <= 8, "a place has a bit")
        ends = Array(repeating: .distantPast, count: count)
    }

    /// The latest end of any waiting time.
    package var latestEnd: MonotonicInstant { ends.max() ?? .distantPast }

    package func contains(_ place: Int) -> Bool { bits & 1 << UInt8(place) != 0 }

    /// Records an abandoned write, which may land within `wait`, or later if the device says so.
    package mutating func add(_ place: Int, now: MonotonicInstant, wait: TimeSpan) {
        bits |= 1 << UInt8(place)
        ends[place] = now + wait
    }

    /// Removes the places whose waiting time is over; call it when the device has no late writes.
    package mutating func settle(now: MonotonicInstant) {
        for place in ends.indices where ends[place] <= now { bits &= ~(1 << UInt8(place)) }
    }
}
