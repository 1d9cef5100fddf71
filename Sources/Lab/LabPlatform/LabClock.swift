import CLab

/// The lab's clocks.
///
/// Every record, event and log line counts from the machine's boot, as the daemons do.
package enum LabClock {
    /// Nanoseconds since the machine's boot, time slept included; never slewed.
    package static var now: Int64 { clab_boottime() }

    /// Nanoseconds in a second.
    package static let second: Int64 = 1_000_000_000

    /// Nanoseconds in a millisecond.
    package static let millisecond: Int64 = 1_000_000
}
