package import PoolModel

/// How long requests of one kind took, shortest first.
package struct RoundLatency: Sendable, Equatable {
    package let times: [TimeSpan]

    package init(_ times: [TimeSpan]) { self.times = times.sorted() }

    /// The latency at this quantile: 0.5 for the median, 1 for the maximum.
    package func quantile(_ share: Double) -> TimeSpan {
        guard !times.isEmpty else { return .zero }
        let place = Int((Double(times.count) * share).rounded(.up)) - 1
        return times[min(max(place, 0), times.count - 1)]
    }

    /// One column of a histogram.
    package struct Column: Sendable, Equatable {
        /// The inclusive upper bound.
        package let upTo: TimeSpan
        package let count: Int
    }

    /// A histogram whose bounds double from 0.1 ms, without empty columns at either end.
    package var histogram: [Column] {
        var columns: [Column] = []
        var bound = TimeSpan(nanoseconds: 100_000)
        var rest = times[...]
        while !rest.isEmpty {
            let inside = rest.prefix { $0 <= bound }.count
            if inside > 0 || !columns.isEmpty { columns.append(Column(upTo: bound, count: inside)) }
            rest = rest.dropFirst(inside)
            bound = bound * 2
        }
        return columns
    }
}

/// The fastest timing profile that the measured storage latency allows.
package enum SafeProfile: Sendable, Equatable {
    /// The given profile is safe, and so is every slower profile.
    case profile(TimingChoice)
    /// A request took longer than even the slowest profile allows.
    case none

    /// The factor by which the I/O deadline must exceed the longest measured request.
    ///
    /// A few quiet seconds do not show an array's worst case.
    package static let margin = 4

    /// The verdict for requests that took `longest` at most.
    package init(longest: TimeSpan) {
        for choice in [TimingChoice.fast, .standard, .conservative]
        where longest * SafeProfile.margin <= Timing(choice).ioDeadline {
            self = .profile(choice)
            return
        }
        self = .none
    }
}
