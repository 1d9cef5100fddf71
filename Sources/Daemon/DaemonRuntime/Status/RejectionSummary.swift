import DaemonAPI
import PoolModel

/// Summarises the rejection counters in at most one log line per minute (protocol.md, section 11).
struct RejectionSummary: Sendable {
    private var reported: [String: UInt64] = [:]
    private var nextWord = MonotonicInstant.distantPast

    /// How long the summary stays silent after a line.
    static let pause = TimeSpan.seconds(60)

    /// The sentence about what was refused since the last one; nil when nothing was, or it is too soon.
    mutating func news(_ counters: [RejectionReport], now: MonotonicInstant) -> String? {
        guard now >= nextWord else { return nil }
        var parts: [String] = []
        for counter in counters {
            let key = "\(counter.place) \(counter.cause)"
            let new = counter.count - (reported[key] ?? 0)
            guard new > 0 else { continue }
            reported[key] = counter.count
            parts.append("\(new) \(key)")
        }
        guard !parts.isEmpty else { return nil }
        nextWord = now + RejectionSummary.pause
        return "refused and not used: \(parts.joined(separator: ", ")); 'holdfast status' shows all counters"
    }
}
