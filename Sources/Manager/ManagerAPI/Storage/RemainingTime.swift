package import PoolModel

/// Estimates how long a copy or a resync still takes, from the pace of its last five steps of one percent.
package struct RemainingTime: Sendable {
    private var steps: [(percent: Int, at: MonotonicInstant)] = []

    package init() {}

    /// Takes the present progress, or nil while there is no work; that begins a new estimate.
    ///
    /// Returns minutes, rounded up; nil before the first step. The result changes only with `percent`.
    package mutating func minutes(at percent: Int?, now: MonotonicInstant) -> Int? {
        if percent ?? -1 < steps.last?.percent ?? 0 { steps = [] }
        if let percent, percent != steps.last?.percent { steps = steps.suffix(5) + [(percent, now)] }
        guard let first = steps.first, let last = steps.last, last.percent > first.percent, last.percent < 100
        else { return nil }
        let pace = (last.at - first.at).inSeconds / Double(last.percent - first.percent)
        return Int(pace * Double(100 - last.percent) / 60) + 1
    }

    /// What follows a percentage in a message.
    package static func suffix(minutes: Int?) -> String { minutes.map { ", about \($0) min left" } ?? "" }
}
