public import PoolModel

/// The state that a pool copies to a new statefile, so that hosts need not remember it.
public struct CarriedState: Equatable, Sendable {
    /// The newest pool record that one host wrote.
    public struct Record: Equatable, Sendable {
        /// Epoch, sequence and length.
        public var heading: PoolRecordHeading
        /// The manager's data.
        public var payload: [UInt8]
        /// If that is a `RecordHead`: the first pages of the area, which hold its segments.
        public var pages: [UInt8] = []

        /// The record with this heading and payload.
        public init(heading: PoolRecordHeading, payload: [UInt8]) {
            (self.heading, self.payload) = (heading, payload)
        }

        /// Creates the record of a `writer` that has written nothing yet.
        public init(emptyOf writer: HostIndex) {
            heading = PoolRecordHeading(writer: writer, epoch: .zero, sequence: 0, payloadBytes: 0)
            payload = []
        }
    }

    /// The slot of each row.
    public var slots: [Slot]
    /// The newest ballot record of each row.
    public var ballots: [BallotRecord]
    /// The pool record of each row; empty if there is no room for pool records.
    public var records: [Record]

    /// Creates the state to copy.
    ///
    /// Pending operator requests and ballot flags of the old statefile are dropped.
    public init(slots: [Slot], ballots: [BallotRecord], records: [Record]) {
        (self.slots, self.ballots, self.records) = (slots, ballots, records)
        for row in slots.indices {
            self.slots[row].requests = PoolRequests()
            self.slots[row].ballotInstance = .zero
        }
        // Run numbers belong to the old transport. Sequences continue.
        for row in ballots.indices { self.ballots[row].run = 0 }
    }

    /// The state of a new statefile whose hosts all know `view` as decided.
    public init(startingAt view: View, hostCount: Int) {
        let rows = (0..<hostCount).map { HostIndex($0) }
        let ballots = rows.map { row in
            var record = BallotRecord(formattedFor: row)
            record.decided = view
            return record
        }
        self.init(slots: rows.map { Slot(emptyFor: $0) }, ballots: ballots, records: [])
    }

    /// This state adapted to `geometry`, which may or may not have room for pool records.
    public func arranged(for geometry: StatefileGeometry) -> CarriedState {
        var state = self
        if !geometry.hasPoolRecords {
            state.records = []
        } else if records.isEmpty {
            state.records = slots.map { Record(emptyOf: $0.owner) }
        }
        return state
    }

    /// The size of the largest pool record.
    public var largestPayloadBytes: Int { records.map { $0.payload.count + $0.pages.count }.max() ?? 0 }

    /// Whether a statefile of this geometry has room for it.
    public func fits(_ geometry: StatefileGeometry, generation: PoolGeneration) -> Bool {
        let codec = StatefileCodec(geometry: geometry, generation: generation)
        // A change needs free pages.
        let room = geometry.poolPageCount * RecordHead.pageBytes / 2
        return records.allSatisfy { $0.payload.count <= codec.poolPayloadLimit && $0.pages.count <= room }
    }
}
