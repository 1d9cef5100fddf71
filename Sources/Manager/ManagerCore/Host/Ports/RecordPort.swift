package import PoolModel

/// The record areas on the statefile.
///
/// No call blocks; results arrive as events.
package protocol RecordPort: AnyObject {
    /// Asks for a reading; areas outside `scope` are shown as they were last read or written.
    ///
    /// The resulting event carries `number`.
    func read(_ number: UInt64, _ scope: ReadingScope)
    /// Asks for a write of this host's area.
    ///
    /// At most one write is in flight.
    func write(_ payload: RecordPayload)
    /// Opens the areas on another statefile.
    ///
    /// Returns false when the address is invalid.
    func move(to address: String) -> Bool
    /// The events since the last call, in order.
    func consumeEvents() -> [RecordEvent]
}

/// What the storage thread tells the manager's loop.
package enum RecordEvent: Sendable {
    /// The areas are open, and this run has taken over the host's own area.
    case opened(OpenedAreas)
    /// A reading that was asked for.
    case reading(AreaReading)
    case readingFailed(String)
    /// The write that was asked for is on the medium.
    case written(sequence: UInt64, RecordBudget)
    /// The write that was asked for failed; it may have landed.
    case writingFailed(String)
    /// The areas cannot be opened yet, for this reason; it is tried again.
    case waiting(String)
}

/// The record areas of a statefile, once they were taken over.
package struct OpenedAreas: Sendable {
    /// The host table.
    package var hostNames: [String]
    /// This host's row.
    package var own: Int
    package var areas: [AreaContent]
    /// The room in this host's area.
    package var budget: RecordBudget
    package var generation: PoolGeneration

    package init(
        hostNames: [String],
        own: Int,
        areas: [AreaContent],
        budget: RecordBudget,
        generation: PoolGeneration
    ) {
        self.hostNames = hostNames
        self.own = own
        self.areas = areas
        self.budget = budget
        self.generation = generation
    }

}
