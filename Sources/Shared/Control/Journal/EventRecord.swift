package import DaemonAPI

/// An event that is ready to be logged.
package struct EventRecord: Equatable, Sendable {
    package var kind: EventKind
    package var level: EventLevel
    /// One line for people, with the numbers behind it; no secrets.
    package var message: String
    /// HOST, PEER, EPOCH, LIVESET, REASON, LEASE_MS, in upper case as the journal wants them.
    package var fields: [String: String]

    package init(_ kind: EventKind, _ level: EventLevel, _ message: String, fields: [String: String] = [:]) {
        self.kind = kind
        self.level = level
        self.message = message
        self.fields = fields
    }
}
