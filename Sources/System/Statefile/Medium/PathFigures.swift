package import PoolModel
import Synchronization

/// The status of one path to the medium, published by the thread that uses it.
///
/// Each field is atomic, but a reader may see fields from different moments.
package final class PathFigures: Sendable {
    package enum State: UInt8, Sendable {
        case untried
        case connecting
        /// The path carries the I/O.
        case active
        /// The path is ready to take over.
        case standby
        /// The path failed and will be retried.
        case failed
    }

    /// The destination, as written in the address.
    package let name: String
    private let stateCode = Atomic<UInt8>(State.untried.rawValue)
    private let since = Atomic<Int64>(0)
    private let last = Atomic<Int64>(-1)
    private let longest = Atomic<Int64>(-1)
    private let failures = Atomic<UInt64>(0)

    package init(name: String) { self.name = name }

    package var state: State { State(rawValue: stateCode.load(ordering: .relaxed)) ?? .untried }
    /// When the state last changed.
    package var stateSince: MonotonicInstant {
        MonotonicInstant(nanoseconds: since.load(ordering: .relaxed))
    }
    /// How long the path's newest request took; nil before the first.
    package var lastLatency: TimeSpan? { PathFigures.span(last.load(ordering: .relaxed)) }
    /// How long the path's longest request took; nil before the first.
    package var longestLatency: TimeSpan? { PathFigures.span(longest.load(ordering: .relaxed)) }
    package var failureCount: UInt64 { failures.load(ordering: .relaxed) }

    private static func span(_ nanoseconds: Int64) -> TimeSpan? {
        nanoseconds < 0 ? nil : TimeSpan(nanoseconds: nanoseconds)
    }

    /// Records the state; only the owning thread calls this.
    package func record(_ state: State, at now: MonotonicInstant) {
        guard stateCode.load(ordering: .relaxed) != state.rawValue else { return }
        since.store(now.nanoseconds, ordering: .relaxed)
        stateCode.store(state.rawValue, ordering: .relaxed)
        if state == .failed { failures.wrappingAdd(1, ordering: .relaxed) }
    }

    /// Records a request's latency; only the owning thread calls this.
    package func record(latency: TimeSpan) {
        last.store(latency.nanoseconds, ordering: .relaxed)
        if latency.nanoseconds > longest.load(ordering: .relaxed) {
            longest.store(latency.nanoseconds, ordering: .relaxed)
        }
    }
}
