import PoolModel

/// Maps an echoed sequence to the time when this run composed that heartbeat ([TIME-2], section 5).
///
/// The log holds the newest 256 sequences. At the shortest interval, that covers more than the grace period G
/// in every profile. An echo of an older sequence is too old to matter.
struct SendLog: BitwiseCopyable {
    private static let capacity: UInt64 = 256
    private var instants = InlineArray<256, MonotonicInstant>(repeating: .distantPast)
    /// The sequence of the newest heartbeat; 0 before the first.
    private(set) var newest: UInt64 = 0

    /// Gives the next heartbeat its sequence and notes when it was composed.
    mutating func record(at now: MonotonicInstant) -> UInt64 {
        newest += 1
        instants[Int(newest % SendLog.capacity)] = now
        return newest
    }

    /// When the heartbeat with `sequence` was composed; nil if it was never sent or is too old.
    @inline(__always)
    func issueTime(of sequence: UInt64) -> MonotonicInstant? {
        guard sequence > 0, sequence <= newest, newest - sequence < SendLog.capacity else { return nil }
        return instants[Int(sequence % SendLog.capacity)]
    }
}

extension SendLog: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        if coder.isRelative {
            // Hash from the newest entry back to the horizon, so that the position in the ring does not
            // matter.
            for back in 0..<SendLog.capacity {
                let place = Int((newest &- back) % SendLog.capacity)
                if coder.isBeyondHorizon(instants[place]) { break }
                coder.code(&instants[place])
                var sequence = newest - back
                coder.code(&sequence, .heartbeats)
            }
        } else {
            for place in 0..<Int(SendLog.capacity) { coder.code(&instants[place]) }
        }
        coder.code(&newest, .heartbeats)
    }
}
