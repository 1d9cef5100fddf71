/// A piece of the daemon's event history.
package struct EventsReport: Codable, Sendable, Equatable {
    /// The events, oldest first.
    package var events: [EventReport]
    /// The oldest sequence that is still kept; higher than asked for means that some are gone.
    package var oldestKept: UInt64
    package var next: UInt64

    package init(events: [EventReport], oldestKept: UInt64, next: UInt64) {
        self.events = events
        self.oldestKept = oldestKept
        self.next = next
    }
}

/// One thing that happened, as it was logged.
package struct EventReport: Codable, Sendable, Equatable {
    /// The event's place in this daemon run's history, from 1.
    package var sequence: UInt64
    /// When, in nanoseconds of the boot clock.
    package var atNanoseconds: Int64
    /// When, in milliseconds since 1970 by the host's wall clock.
    package var wallMilliseconds: Int64
    /// `critical`, `error`, `warning`, `notice`, `info`, `debug`.
    package var level: String
    /// A stable word for the kind: `view-adopted`, `self-fence`.
    package var name: String
    /// The stable MESSAGE_ID of the journal, 32 hex digits.
    package var messageID: String
    /// The message with the figures.
    package var message: String
    /// The journal fields: HOST, EPOCH, LIVESET, REASON, LEASE_MS.
    package var fields: [String: String]

    package init(
        sequence: UInt64,
        atNanoseconds: Int64,
        wallMilliseconds: Int64,
        level: String,
        name: String,
        messageID: String,
        message: String,
        fields: [String: String]
    ) {
        self.sequence = sequence
        self.atNanoseconds = atNanoseconds
        self.wallMilliseconds = wallMilliseconds
        self.level = level
        self.name = name
        self.messageID = messageID
        self.message = message
        self.fields = fields
    }
}
