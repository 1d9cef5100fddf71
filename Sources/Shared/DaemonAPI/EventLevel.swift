/// The severity of an event (docs/reference/alerts.md says what to do at each level).
package enum EventLevel: String, Sendable, CaseIterable {
    /// This host is about to stop or is unguarded.
    case critical
    /// Protection is reduced.
    case error
    /// Protection may soon be reduced.
    case warning
    /// Liveset, master or arming changed.
    case notice
    /// Start, stop, configuration.
    case info
    /// Off in production.
    case debug

    /// The journal's PRIORITY, as in syslog(3).
    package var priority: Int {
        switch self {
        case .critical: 2
        case .error: 3
        case .warning: 4
        case .notice: 5
        case .info: 6
        case .debug: 7
        }
    }
}
