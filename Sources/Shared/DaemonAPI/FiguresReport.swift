/// `figures`: what the daemon has measured since its start.
///
/// It is not part of `status`, which an idle manager asks for all the time.
package struct FiguresCommand: AdminQuestion {
    package typealias Reply = FiguresReport
    package static let name = "figures"
    package init() {}
}

/// Latencies, extremes and counts since the daemon's start.
package struct FiguresReport: Codable, Sendable, Equatable {
    /// How long statefile rounds took, failed ones included.
    package var rounds = HistogramReport()
    /// Rounds with a write that failed or whose outcome is unknown.
    package var failedWriteCount: UInt64 = 0
    /// Rounds with a read that failed.
    package var failedReadCount: UInt64 = 0
    /// Rounds that passed the I/O deadline.
    package var overdueCount: UInt64 = 0
    /// For each network, in the order of `StatusReport.networks`: how much later than one heartbeat interval
    /// each heartbeat of a peer followed the one before.
    package var heartbeatDelays: [HistogramReport] = []
    /// The least lease that was left at a renewal; nil before the second renewal.
    package var lowestLeaseMilliseconds: Int?
    /// The least lease at a renewal in the last one to two minutes; nil while this host is disarmed.
    package var recentLowestLeaseMilliseconds: Int?
    /// Ticks of the engine that came more than one interval late.
    package var lateTickCount: UInt64 = 0
    /// The longest turn of the engine.
    package var longestTurnMicroseconds: Int64 = 0

    package init() {}
}

/// Lengths of time, counted in buckets.
package struct HistogramReport: Codable, Hashable, Sendable {
    /// The inclusive upper bounds, ascending.
    package var boundsMicroseconds: [Int64] = []
    /// How many times fell into each bucket; the last one has no upper bound.
    package var counts: [UInt64] = [0]
    package var sumMicroseconds: UInt64 = 0
    package var longestMicroseconds: Int64 = 0

    /// An empty histogram with these bounds.
    package init(boundsMicroseconds: [Int64] = []) {
        self.boundsMicroseconds = boundsMicroseconds
        counts = Array(repeating: 0, count: boundsMicroseconds.count + 1)
    }

    /// Counts one time; a negative one counts as zero.
    package mutating func add(microseconds: Int64) {
        let bucket = boundsMicroseconds.firstIndex { microseconds <= $0 } ?? boundsMicroseconds.count
        guard counts.indices.contains(bucket) else { return }
        counts[bucket] &+= 1
        sumMicroseconds &+= UInt64(max(microseconds, 0))
        longestMicroseconds = max(longestMicroseconds, microseconds)
    }
}

/// When this host saw each step of another host's loss, in nanoseconds of its own boot clock.
package struct LossReport: Codable, Hashable, Sendable {
    /// The lost host's row.
    package var index = 0
    /// The lost incarnation.
    package var number: UInt32 = 0
    /// The view that removed the host.
    package var removedIn: UInt64 = 0
    /// The host's last sign of life on the channel that failed.
    package var lastSignAtNanoseconds: Int64 = 0
    /// When the lost incarnation last answered a heartbeat of this run of the daemon; nil if it never did.
    ///
    /// Unlike the last sign of life, this time does not depend on when the answer arrived.
    package var lastHeardAtNanoseconds: Int64?
    /// When this host noticed the silence.
    package var noticedAtNanoseconds: Int64 = 0
    /// When this host adopted the view without the lost host.
    package var removedAtNanoseconds: Int64 = 0
    /// When this host knew that the lost host was dead.
    package var certifiedAtNanoseconds: Int64 = 0
    /// The host has come back without a boot.
    package var hasStayedUp = false
    /// Why the host was left out; nil if its next incarnation has taken its place.
    package var removal: RemovalWord?
    /// Why the host has fenced itself; nil unless a heartbeat or its slot has said so.
    package var fence: SelfFenceWord?
    /// When a heartbeat said that the host fences itself.
    package var fencedAtNanoseconds: Int64?
    /// The host's last write to the statefile; nil unless it lived on without the statefile.
    package var storageLostAtNanoseconds: Int64?
    /// The fence reason in the host's slot, which can be from an earlier incarnation; nil if there are none.
    package var fenceReason: String?

    package init() {}
}
