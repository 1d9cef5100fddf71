/// What one host's record area held when it was read.
package enum AreaContent: Hashable, Sendable {
    /// Formatted and never written.
    case blank
    /// The newest intact copy.
    case payload(sequence: UInt64, RecordPayload)
    /// No copy is usable, for the given reason.
    case damaged(String)

    /// Nil without a payload.
    package var sequence: UInt64? { if case .payload(let sequence, _) = self { sequence } else { nil } }
}

/// Which areas a reading takes from the statefile; each is read after the reading was asked for.
package struct ReadingScope: Hashable, Sendable {
    /// Nil for all rows.
    package var rows: Set<Int>?
    /// All of this host's own area is read again, to find damage.
    package var checksOwnArea: Bool

    package init(rows: Set<Int>? = nil, checksOwnArea: Bool = false) {
        self.rows = rows
        self.checksOwnArea = checksOwnArea
    }
}

/// All record areas after one reading.
package struct AreaReading: Hashable, Sendable {
    /// The reading's number, as counted by `ManagerState.beginReading`.
    package var number: UInt64
    /// The content by row.
    package var areas: [AreaContent]

    package init(number: UInt64, areas: [AreaContent]) {
        self.number = number
        self.areas = areas
    }
}
