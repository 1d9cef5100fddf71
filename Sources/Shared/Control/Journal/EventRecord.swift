/// The severity of an event (docs/OPERATING.md says what to do at each level).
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

/// An event that is ready to be logged.
package struct EventRecord: Equatable, Sendable {
    package var kind: EventKind
    package var level: EventLevel
    /// One line for people, with the numbers behind it; no secrets.
    package var sentence: String
    /// HOST, PEER, EPOCH, LIVESET, REASON, LEASE_MS, in upper case as the journal wants them.
    package var fields: [String: String]

    package init(_ kind: EventKind, _ level: EventLevel, _ sentence: String, fields: [String: String] = [:]) {
        self.kind = kind
        self.level = level
        self.sentence = sentence
        self.fields = fields
    }
}
