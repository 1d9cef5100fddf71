public import ByteFormat
public import PoolModel

/// Turns slots, ballot records and pool records of one pool generation into bytes and back.
///
/// The codec holds only the geometry and the generation. It never blocks, and never allocates for slots and
/// ballots. Decoding never traps on any bytes. Encoding traps if the span's size differs from the geometry.
public struct StatefileCodec: BitwiseCopyable, Sendable {
    /// The layout of the statefile.
    public let geometry: StatefileGeometry
    /// The generation that is written, and the only one that is accepted.
    public let generation: PoolGeneration

    /// The codec of a statefile with this geometry and generation.
    public init(geometry: StatefileGeometry, generation: PoolGeneration) {
        self.geometry = geometry
        self.generation = generation
    }

    /// Decodes all slots into `result.slots`: verdict, fingerprint and, when valid, the slot.
    ///
    /// `area` holds the first rows of `slotArea`. A rejected row keeps stale content, which must not be
    /// used. A valid row that is unchanged since the last read into `result` is counted but not decoded
    /// again.
    public func decodeSlots<Authenticator: MessageAuthenticator & ~Copyable>(
        _ area: Span<UInt8>,
        into result: RoundResult,
        counters: inout RecordCounters,
        authenticator: inout Authenticator
    ) {
        precondition(area.count % geometry.slotBytes == 0, "slots are read whole")
        precondition(
            result.slots.count == geometry.hostCount,
            "a result has one row for each host of the table"
        )
        for row in 0..<area.count / geometry.slotBytes {
            let record = area.extracting(row * geometry.slotBytes..<(row + 1) * geometry.slotBytes)
            let fingerprint = Fingerprint.of(record)
            if result.slots[row].verdict == .valid, result.slots[row].fingerprint == fingerprint {
                counters.count(nil)
                continue
            }
            let rejection = decodeSlot(
                record,
                of: HostIndex(row),
                into: &result.slots[row].slot,
                authenticator: &authenticator
            )
            counters.count(rejection)
            result.slots[row].verdict = rejection?.verdict ?? .valid
            result.slots[row].fingerprint = fingerprint
        }
    }

    /// Decodes all ballot sub-blocks into `result.ballots`: the newest valid record of each host ([VIEW-3]).
    ///
    /// `area` holds the first rows of `ballotArea`. Returns whether every host has a valid record; if
    /// not, the ballot read counts as failed. Ballots are read far more often than they change, so a row that
    /// is unchanged since the last read into `result` is neither decoded nor counted again.
    public func decodeBallots<Authenticator: MessageAuthenticator & ~Copyable>(
        _ area: Span<UInt8>,
        into result: RoundResult,
        counters: inout RecordCounters,
        authenticator: inout Authenticator
    ) -> Bool {
        precondition(area.count % geometry.ballotRowBytes == 0, "the ballots of a row are read at once")
        precondition(
            result.ballots.count == geometry.hostCount,
            "a result has one row for each host of the table"
        )
        let rowBytes = geometry.ballotRowBytes
        var isComplete = true
        for row in 0..<area.count / rowBytes {
            let bytes = area.extracting(row * rowBytes..<(row + 1) * rowBytes)
            let fingerprint = fingerprint(ofBallots: bytes)
            if result.ballots[row].validCount > 0, result.ballots[row].fingerprint == fingerprint { continue }
            result.ballots[row].fingerprint = fingerprint
            decodeBallots(
                bytes,
                of: HostIndex(row),
                into: &result.ballots[row],
                counters: &counters,
                authenticator: &authenticator
            )
            if result.ballots[row].validCount == 0 { isComplete = false }
        }
        return isComplete
    }

    /// Hashes only the bytes that a record of this version fills, without the padding.
    private func fingerprint(ofBallots bytes: Span<UInt8>) -> UInt64 {
        let recordBytes = BallotFormat.byteCount(hostCount: geometry.hostCount)
        var fingerprint: UInt64 = 0
        for subBlock in 0..<StatefileShape.ballotSubBlocks {
            let start = subBlock * geometry.ballotBytes
            let record = Fingerprint.of(bytes.extracting(start..<start + recordBytes))
            fingerprint = (fingerprint << 7 | fingerprint >> 57) &+ record
        }
        return fingerprint
    }

    private func decodeBallots<Authenticator: MessageAuthenticator & ~Copyable>(
        _ bytes: Span<UInt8>,
        of host: HostIndex,
        into reading: inout BallotReading,
        counters: inout RecordCounters,
        authenticator: inout Authenticator
    ) {
        var candidate = BallotRecord(formattedFor: host)
        reading.validCount = 0
        for subBlock in 0..<StatefileShape.ballotSubBlocks {
            let start = subBlock * geometry.ballotBytes
            let rejection = decodeBallot(
                bytes.extracting(start..<start + geometry.ballotBytes),
                of: host,
                subBlock: subBlock,
                into: &candidate,
                authenticator: &authenticator
            )
            counters.count(rejection)
            if rejection == nil { reading.merge(candidate, from: subBlock) }
            // Decode the row again next time: the key may arrive later, as on a host that has missed a
            // rotation.
            if rejection == .wrongCode { reading.fingerprint = 0 }
        }
    }
}

extension BallotReading {
    /// Counts a valid record of a sub-block, and keeps it when it is the newest so far.
    public mutating func merge(_ record: BallotRecord, from subBlock: Int) {
        if validCount == 0 || record.isNewer(than: newest) {
            newest = record
            newestSubBlock = UInt8(truncatingIfNeeded: subBlock)
        }
        validCount += 1
    }
}
