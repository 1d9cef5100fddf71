package import AdminProtocol
package import PoolModel

/// Alerts that somebody still has to tell to journal and hooks: the acting master does.
///
/// Every member finds every alert. A master that dies may leave some untold, its own loss among them; so each
/// host keeps those of the last minute, and whoever acts as master next tells them, some perhaps twice.
package struct OwedEvents: Sendable {
    private var events: [(event: EventReport, at: MonotonicInstant)] = []

    /// For so long an alert is kept by a host that is not master.
    package static let memory = TimeSpan.seconds(60)

    /// Nothing owed.
    package init() {}

    /// Adds what was found at `now`, and forgets what is old.
    package mutating func add(_ found: [EventReport], now: MonotonicInstant) {
        events.removeAll { now - $0.at > OwedEvents.memory }
        events += found.map { ($0, now) }
    }

    /// Everything that is owed; the caller tells it.
    package mutating func takeAll() -> [EventReport] {
        defer { events = [] }
        return events.map(\.event)
    }
}
