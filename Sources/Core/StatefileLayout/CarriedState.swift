public import PoolModel

/// What a pool takes along to another statefile: everything that hosts would else have to remember.
public struct CarriedState: Equatable, Sendable {
    /// The newest pool record that one host wrote.
    public struct Record: Equatable, Sendable {
        /// Epoch, sequence and length.
        public var heading: PoolRecordHeading
        /// The manager's own.
        public var payload: [UInt8]

        /// The record with this heading and payload.
        public init(heading: PoolRecordHeading, payload: [UInt8]) {
            (self.heading, self.payload) = (heading, payload)
        }

        /// What stands there before `writer` wrote anything.
        public init(emptyOf writer: HostIndex) {
            heading = PoolRecordHeading(writer: writer, epoch: .zero, sequence: 0, payloadBytes: 0)
            payload = []
        }
    }

    /// By row.
    public var slots: [Slot]
    /// By row: the newest ballot record.
    public var ballots: [BallotRecord]
    /// By row; empty where there is no room for pool records.
    public var records: [Record]

    /// The state with these parts.
    ///
    /// What was asked of the former statefile and not begun there is not carried on.
    public init(slots: [Slot], ballots: [BallotRecord], records: [Record]) {
        (self.slots, self.ballots, self.records) = (slots, ballots, records)
        for row in slots.indices {
            self.slots[row].requests = PoolRequests()
            self.slots[row].ballotInstance = .zero
        }
        // Runs are of the former transport; a sequence goes on.
        for row in ballots.indices { self.ballots[row].run = 0 }
    }

    /// The same for a statefile of this geometry, which may begin or cease to have room for pool records.
    public func arranged(for geometry: StatefileGeometry) -> CarriedState {
        var state = self
        if !geometry.hasPoolRecords {
            state.records = []
        } else if records.isEmpty {
            state.records = slots.map { Record(emptyOf: $0.owner) }
        }
        return state
    }

    /// The most bytes that one pool record has.
    public var largestPayloadBytes: Int { records.map(\.payload.count).max() ?? 0 }

    /// Whether a statefile of this geometry has room for it.
    public func fits(_ geometry: StatefileGeometry, generation: PoolGeneration) -> Bool {
        let codec = StatefileCodec(geometry: geometry, generation: generation)
        return largestPayloadBytes == 0 || largestPayloadBytes <= codec.poolPayloadLimit
    }
}
