package import PoolModel

package enum AlertLevel: String, CaseIterable, Comparable, Sendable {
    case warning, error, critical

    private var rank: Int { self == .warning ? 0 : self == .error ? 1 : 2 }

    package static func < (left: AlertLevel, right: AlertLevel) -> Bool { left.rank < right.rank }
}

/// How often a receiver hears of incidents.
package struct AlertPace: Equatable, Sendable {
    /// Incidents below this level are not sent.
    package var level = AlertLevel.warning
    /// How long the first message, or a message that raises the level, waits to collect further events.
    package var groupWait = TimeSpan.seconds(10)
    /// The least time between two other messages about an open incident.
    package var updateInterval = TimeSpan.seconds(120)
    /// After this time an open incident is sent again although nothing has changed.
    package var repeatInterval = TimeSpan.seconds(12 * 3600)
    /// The size of a burst, and the lasting rate.
    package var messagesPerHour = 20

    package init() {}
}
