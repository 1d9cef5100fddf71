package import DaemonAPI

/// An alert that lasts, as a line of an incident; all its words come from the table of conditions.
package struct Problem: Equatable, Sendable {
    /// The name of the event that reports the problem's beginning: `host-lost`.
    package var kind: String
    /// The problem's name in the runbook: `HoldfastHostLost`.
    package var alertName: String
    /// The host or VM; empty for the pool.
    package var subject: String
    package var level: AlertLevel
    /// A few words for a subject line.
    package var title: String
    package var message: String
    /// What to do; empty if the sentence says it.
    package var remedy = ""
    /// When the incident learnt of the problem, in seconds since 1970.
    package var sinceWallSeconds: Int64 = 0
    /// When the problem ended; nil while it lasts.
    package var untilWallSeconds: Int64?

    package init(
        kind: String,
        alertName: String,
        subject: String,
        level: AlertLevel,
        title: String,
        message: String
    ) {
        self.kind = kind
        self.alertName = alertName
        self.subject = subject
        self.level = level
        self.title = title
        self.message = message
    }

    var key: String { kind + " " + subject }
}
