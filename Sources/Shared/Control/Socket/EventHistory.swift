package import DaemonAPI
import Synchronization

/// The last events of this run of a program, for `events`: bounded, the oldest go first.
///
/// Written by one ordinary thread, read by the admin server's.
package final class EventHistory: Sendable {
    private struct State {
        var events: [EventReport] = []
        var next: UInt64 = 1
    }

    private let state = Mutex(State())
    private let capacity: Int

    /// How many events are kept, and how many one answer has at most.
    package static let usualCapacity = 2000

    /// An empty history that keeps `capacity` events.
    package init(capacity: Int = EventHistory.usualCapacity) {
        precondition(capacity > 0, "a history keeps at least one event")
        self.capacity = capacity
    }

    /// Adds an event, whose sequence is given here.
    package func append(_ event: EventReport) {
        state.withLock { state in
            var event = event
            event.sequence = state.next
            state.next += 1
            // Drops in blocks, so that a full history does not move every event each time.
            if state.events.count >= capacity + capacity / 4 { state.events.removeFirst(capacity / 4 + 1) }
            state.events.append(event)
        }
    }

    /// The events from `since` on, at most `limit`.
    ///
    /// A `next` below `since` means that the program has restarted and reset its count.
    package func report(since: UInt64, limit: Int?) -> EventsReport {
        state.withLock { state in
            let kept = state.events.suffix(capacity)
            let wanted = kept.drop { $0.sequence < since }.prefix(max(0, min(limit ?? capacity, capacity)))
            return EventsReport(
                events: Array(wanted),
                oldestKept: kept.first?.sequence ?? state.next,
                next: wanted.last.map { $0.sequence + 1 } ?? min(since, state.next)
            )
        }
    }
}
