package import DaemonAPI
package import PoolModel

/// Alerts that the acting master must still send to the journal and the hooks.
///
/// A master can die with alerts unsent, including the one about its own loss. Every member therefore keeps
/// the alerts of the last minute, and the next master sends them. Some may be sent twice.
package struct OwedEvents: Sendable {
    private var events: [(event: EventReport, at: MonotonicInstant)] = []

    /// How long a host that is not master keeps an alert.
    package static let memory = TimeSpan.seconds(60)

    package init() {}

    /// Adds what was found at `now`, and forgets what is old.
    package mutating func add(_ found: [EventReport], now: MonotonicInstant) {
        events.removeAll { now - $0.at > OwedEvents.memory }
        events += found.map { ($0, now) }
    }

    /// Removes all pending alerts, for the caller to send.
    package mutating func consumeAll() -> [EventReport] {
        defer { events = [] }
        return events.map(\.event)
    }
}
