import ByteFormat
public import PoolModel

/// Reads the sequence of a record without the pool key.
///
/// Transports that keep a host's records in several files use this to choose the newest intact one. The
/// consumer still decodes and authenticates the chosen record, so a forged record can only make the read
/// fail.
extension StatefileCodec {
    /// The sequence of an intact ballot record of this generation, host and sub-block; otherwise nil.
    ///
    /// Does not allocate.
    public func glance(atBallot record: Span<UInt8>, of host: HostIndex, subBlock: Int) -> UInt64? {
        guard record.count == geometry.ballotBytes else { return nil }
        let place = RecordPlace(.ballot, owner: host, position: subBlock)
        return sequence(of: record, at: place, blockBytes: geometry.ballotBytes, offset: 48)
    }

    /// The sequence of an intact pool record of this generation, host and copy; otherwise nil.
    ///
    /// Does not allocate.
    public func glance(atPoolRecord record: Span<UInt8>, of host: HostIndex, copy: Int) -> UInt64? {
        let place = RecordPlace(.poolRecord, owner: host, position: copy)
        return sequence(of: record, at: place, blockBytes: geometry.blockBytes, offset: 40)
    }

    /// The byte ranges of an intact pool record's segments, counted from the start of its area.
    public func segmentPlaces(ofPoolRecord record: [UInt8]) -> [Range<Int>] {
        let payload = Array(record.dropFirst(PoolRecordFormat.payloadOffset))
        return geometry.places(ofPages: RecordHead(payload, pageCount: geometry.poolPageCount)?.pages ?? [])
    }

    private func sequence(
        of record: Span<UInt8>,
        at place: RecordPlace,
        blockBytes: Int,
        offset: Int
    ) -> UInt64? {
        guard case .whole(let body) = RecordEnvelope.whole(record, kind: place.kind, blockBytes: blockBytes),
            body.contains(offset + 7)
        else { return nil }
        var reader = ByteReader(8..<body.upperBound)
        guard reader.readBigEndianUInt128(from: record) == generation.rawValue else { return nil }
        reader.skip(4)
        guard reader.readUInt8(from: record) == place.owner, reader.readUInt8(from: record) == place.position
        else { return nil }
        reader.skip(offset - reader.offset)
        return reader.readUInt64(from: record)
    }
}
