/// What one host's record area held when it was read.
package enum AreaContent: Hashable, Sendable {
    /// Formatted and never written.
    case blank
    /// The newest intact copy.
    case payload(sequence: UInt64, RecordPayload)
    /// No copy is usable, for the given reason.
    case damaged(String)
}

/// One reading of all record areas, row by row, each read after the reading was asked for.
package struct AreaReading: Hashable, Sendable {
    /// Which reading it is: as counted by `ManagerState.beginReading`.
    package var number: UInt64
    /// The content by row.
    package var areas: [AreaContent]

    package init(number: UInt64, areas: [AreaContent]) {
        self.number = number
        self.areas = areas
    }
}
