package import PoolModel

/// Keeps work that can wait to a tenth of the time, so that a host that falls behind does less, not more.
package struct DutyCycle: Sendable {
    /// When the work may begin again.
    package private(set) var next = MonotonicInstant.distantPast
    private let longestPause: TimeSpan

    package init(longestPause: TimeSpan) { self.longestPause = longestPause }

    /// Records one run of the work.
    package mutating func ran(from begin: MonotonicInstant, to end: MonotonicInstant) {
        next = end + min((end - begin) * 9, longestPause)
    }

    /// Records one run, unless it began during a pause, which means that something else caused it.
    mutating func mayHaveRun(from begin: MonotonicInstant, to end: MonotonicInstant) {
        if begin >= next { ran(from: begin, to: end) }
    }
}
