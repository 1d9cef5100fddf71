package import ByteFormat
package import PoolModel
package import StatefileLayout

/// A snapshot of a whole statefile for display; reading it blocks and allocates.
package struct StatefileDump: Sendable {
    /// One row's slot.
    package struct SlotEntry: Sendable {
        /// The host's name.
        package let name: String
        /// The slot; nil when it was rejected.
        package let slot: Slot?
        package let rejection: RecordRejection?
    }
    /// One ballot sub-block.
    package struct BallotEntry: Sendable {
        /// The host's name.
        package let name: String
        package let subBlock: Int
        /// The record; nil when it was rejected.
        package let record: BallotRecord?
        package let rejection: RecordRejection?
    }
    /// One copy of a pool record.
    package struct PoolEntry: Sendable {
        /// The host's name.
        package let name: String
        package let copy: Int
        /// The entry's heading; nil when it was rejected.
        package let heading: PoolRecordHeading?
        package let rejection: RecordRejection?
    }

    package var header: StatefileHeader
    /// Whether the page cache was bypassed.
    package let isDirect: Bool
    /// One entry per host.
    package let slots: [SlotEntry]
    /// `StatefileShape.ballotSubBlocks` entries per host.
    package let ballots: [BallotEntry]
    /// `StatefileGeometry.poolCopies` entries per host; empty if there is no room for pool records.
    package let poolRecords: [PoolEntry]

    /// Opens the device if necessary, and reads the statefile.
    ///
    /// Writes nothing.
    package static func read<
        Device: StatefileDevice & ~Copyable,
        Authenticator: MessageAuthenticator & ~Copyable
    >(
        _ device: inout Device,
        authenticator: inout Authenticator,
        naming: (StatefileHeader) -> StatefileHeader = { $0 }
    ) throws(StatefileError) -> StatefileDump {
        _ = try device.open(until: ToolTimeouts.deadline)
        let header = naming(
            try device.readHeader(authenticator: &authenticator, until: ToolTimeouts.deadline)
        )
        return StatefileDump(
            header: header,
            isDirect: device.facts.isDirect,
            slots: try slots(of: header, in: &device, authenticator: &authenticator),
            ballots: try ballots(of: header, in: &device, authenticator: &authenticator),
            poolRecords: try poolRecords(of: header, in: &device, authenticator: &authenticator)
        )
    }

    static func slots<
        Device: StatefileDevice & ~Copyable,
        Authenticator: MessageAuthenticator & ~Copyable
    >(
        of header: StatefileHeader,
        in device: inout Device,
        authenticator: inout Authenticator
    ) throws(StatefileError) -> [SlotEntry] {
        let geometry = header.geometry
        var buffer = AlignedBuffer(minimumByteCount: geometry.slotArea.count)
        let area = geometry.slotArea
        try device.read(
            offsetBytes: area.lowerBound,
            byteCount: area.count,
            into: &buffer,
            until: ToolTimeouts.deadline
        )
        var entries: [SlotEntry] = []
        for row in 0..<geometry.hostCount {
            let host = HostIndex(row)
            var slot = Slot(emptyFor: host)
            let start = row * geometry.slotBytes
            let rejection = buffer.withBytes(in: start..<start + geometry.slotBytes) { bytes in
                header.codec.decodeSlot(bytes, of: host, into: &slot, authenticator: &authenticator)
            }
            entries.append(
                SlotEntry(
                    name: header.name(ofRow: row),
                    slot: rejection == nil ? slot : nil,
                    rejection: rejection
                )
            )
        }
        return entries
    }

    static func ballots<
        Device: StatefileDevice & ~Copyable,
        Authenticator: MessageAuthenticator & ~Copyable
    >(
        of header: StatefileHeader,
        in device: inout Device,
        authenticator: inout Authenticator
    ) throws(StatefileError) -> [BallotEntry] {
        let geometry = header.geometry
        var buffer = AlignedBuffer(minimumByteCount: geometry.ballotArea.count)
        try device.readBallots(
            geometry,
            rowCount: geometry.hostCount,
            into: &buffer,
            until: ToolTimeouts.deadline
        )
        var entries: [BallotEntry] = []
        for row in 0..<geometry.hostCount {
            for subBlock in 0..<StatefileShape.ballotSubBlocks {
                let host = HostIndex(row)
                var record = BallotRecord(formattedFor: host)
                let start = (row * StatefileShape.ballotSubBlocks + subBlock) * geometry.ballotBytes
                let rejection = buffer.withBytes(in: start..<start + geometry.ballotBytes) { bytes in
                    header.codec.decodeBallot(
                        bytes,
                        of: host,
                        subBlock: subBlock,
                        into: &record,
                        authenticator: &authenticator
                    )
                }
                entries.append(
                    BallotEntry(
                        name: header.name(ofRow: row),
                        subBlock: subBlock,
                        record: rejection == nil ? record : nil,
                        rejection: rejection
                    )
                )
            }
        }
        return entries
    }

    private static func poolRecords<
        Device: StatefileDevice & ~Copyable,
        Authenticator: MessageAuthenticator & ~Copyable
    >(
        of header: StatefileHeader,
        in device: inout Device,
        authenticator: inout Authenticator
    ) throws(StatefileError) -> [PoolEntry] {
        let geometry = header.geometry
        guard geometry.hasPoolRecords else { return [] }
        var buffer = AlignedBuffer(minimumByteCount: geometry.poolCopyBytes)
        var entries: [PoolEntry] = []
        for row in 0..<geometry.hostCount {
            for copy in 0..<StatefileGeometry.poolCopies {
                let host = HostIndex(row)
                guard let place = geometry.poolRecord(of: host, copy: copy) else { continue }
                let length = try device.readPoolCopy(at: place.lowerBound, header.codec, into: &buffer)
                let reading = buffer.withBytes(in: 0..<length) { bytes in
                    header.codec.decodePoolRecord(bytes, of: host, copy: copy, authenticator: &authenticator)
                }
                entries.append(entry(reading, name: header.name(ofRow: row), copy: copy))
            }
        }
        return entries
    }

    private static func entry(_ reading: PoolRecordReading, name: String, copy: Int) -> PoolEntry {
        switch reading {
        case .valid(let heading, payload: _):
            PoolEntry(name: name, copy: copy, heading: heading, rejection: nil)
        case .rejected(let cause): PoolEntry(name: name, copy: copy, heading: nil, rejection: cause)
        }
    }
}

extension StatefileDevice where Self: ~Copyable {
    /// Reads the used part of one pool-record copy, and returns its length in bytes.
    mutating func readPoolCopy(
        at offset: Int,
        _ codec: StatefileCodec,
        into buffer: inout AlignedBuffer
    ) throws(StatefileError) -> Int {
        let block = codec.geometry.blockBytes
        try read(offsetBytes: offset, byteCount: block, into: &buffer, until: ToolTimeouts.deadline)
        let length = buffer.withBytes(in: 0..<block) { codec.poolRecordBytes(firstBlock: $0) }
        if length > block {
            try read(offsetBytes: offset, byteCount: length, into: &buffer, until: ToolTimeouts.deadline)
        }
        return length
    }
}
