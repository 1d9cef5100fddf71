public import ByteFormat
public import PoolModel

/// Records that the pool is moving, or has moved, to another statefile (decision 0055).
///
/// The note has its own sector after the header. Writing it never rewrites the header and cannot be torn.
public struct MoveNote: Equatable, Sendable {
    /// The progress of a move.
    public enum Step: UInt8, Sendable {
        /// Every host stops using this statefile; the move can still be cancelled.
        case announced = 1
        /// The new statefile holds everything, and this one is abandoned.
        case moved = 2
    }

    /// The progress of the move.
    public var step: Step
    /// Identifies the move; a host that has stopped for it writes this id as the nonce in its slot.
    public var id: RunNonce
    /// The newest view when the move was announced; a later view makes the note void.
    public var epoch: Epoch
    /// The generation of the other statefile.
    public var successor: PoolGeneration
    /// The address of the new statefile in configuration syntax; at most `addressLimit` bytes.
    public var address: String
    /// High availability was on before the move and is switched on again afterwards, on either statefile.
    public var switchesOn: Bool
    /// When the move was announced, by the announcing host's clock; for display only.
    public var announcedAtUnixSeconds: Int64

    /// Creates the note that announces a move.
    public init(
        announcing id: RunNonce,
        after epoch: Epoch,
        to successor: PoolGeneration,
        at address: String,
        switchesOn: Bool,
        unixSeconds: Int64
    ) {
        (step, self.id, self.epoch, self.successor, self.address) = (
            .announced, id, epoch, successor, address
        )
        self.switchesOn = switchesOn
        announcedAtUnixSeconds = unixSeconds
    }

    /// The maximum byte count of an address.
    public static let addressLimit = 396
    /// The size of a note: one sector.
    public static let byteCount = 512
}

/// The content of the note's sector.
public enum MoveNoteReading: Equatable, Sendable {
    /// There is no note: the pool stays here.
    case none
    /// A note with a valid message code.
    case note(MoveNote)
    /// The sector holds something other than a valid note.
    case damaged(RecordRejection)
}

extension StatefileGeometry {
    /// The move note's sector, the last of the header area; nil if the host table leaves no room for it.
    public var moveNoteArea: Range<Int>? {
        let used = HeaderFormat.byteCount(hostCount: hostCount)
        guard headerBytes - used >= MoveNote.byteCount else { return nil }
        return headerBytes - MoveNote.byteCount..<headerBytes
    }
}

/// The format of a move note.
///
/// The magic is `HFmv`, the owner is 255, and the position is 0. The body follows the envelope's 32 bytes:
///
///     offset  size  field               meaning
///     32      1     step                1 announced, 2 moved
///     33      1     flags               1 high availability was on
///     34      2     address length a
///     36      4     reserved            0
///     40      8     id
///     48      8     epoch
///     56      16    successor           generation, big-endian
///     72      8     announced           seconds since 1970
///     80      396   address             a bytes of UTF-8 padded with zeros
extension StatefileCodec {
    /// Writes `note` into the sector `record`.
    public func encode<Authenticator: MessageAuthenticator & ~Copyable>(
        _ note: MoveNote,
        into record: inout MutableSpan<UInt8>,
        authenticator: inout Authenticator
    ) {
        precondition(record.count == MoveNote.byteCount, "a note fills its sector")
        precondition(note.address.utf8.count <= MoveNote.addressLimit, "a note has room for its address")
        let length = MoveNote.byteCount
        var writer = RecordEnvelope.begin(
            .moveNote,
            generation: generation,
            recordBytes: length,
            in: &record
        )
        writer.write(note.step.rawValue, to: &record)
        writer.write(UInt8(note.switchesOn ? 1 : 0), to: &record)
        writer.write(UInt16(note.address.utf8.count), to: &record)
        writer.writeZeros(4, to: &record)
        writer.write(note.id.rawValue, to: &record)
        writer.write(note.epoch.rawValue, to: &record)
        writer.writeBigEndian(note.successor.rawValue, to: &record)
        writer.write(note.announcedAtUnixSeconds, to: &record)
        for byte in note.address.utf8 { writer.write(byte, to: &record) }
        writer.writeZeros(MoveNote.addressLimit - note.address.utf8.count, to: &record)
        RecordEnvelope.end(writer, recordBytes: length, in: &record, authenticator: &authenticator)
    }

    /// Decodes the note's sector.
    public func decodeMoveNote<Authenticator: MessageAuthenticator & ~Copyable>(
        _ record: Span<UInt8>,
        authenticator: inout Authenticator
    ) -> MoveNoteReading {
        switch RecordEnvelope.whole(record, kind: .moveNote, blockBytes: MoveNote.byteCount) {
        case .rejected(.blank):
            return .none
        case .rejected(let cause):
            return .damaged(cause)
        case .whole(let body):
            if let cause = RecordEnvelope.check(
                record,
                body: body,
                place: .moveNote,
                generation: generation,
                authenticator: &authenticator
            ) {
                return .damaged(cause)
            }
            return MoveNote(record, body: body).map { .note($0) } ?? .damaged(.wrongContent)
        }
    }
}

extension MoveNote {
    fileprivate init?(_ record: Span<UInt8>, body: Range<Int>) {
        var reader = ByteReader(body)
        let step = Step(rawValue: reader.readUInt8(from: record))
        switchesOn = reader.readUInt8(from: record) & 1 != 0
        let length = Int(reader.readUInt16(from: record))
        reader.skip(4)
        id = RunNonce(reader.readUInt64(from: record))
        epoch = Epoch(reader.readUInt64(from: record))
        successor = PoolGeneration(reader.readBigEndianUInt128(from: record))
        announcedAtUnixSeconds = reader.readInt64(from: record)
        guard let step, length <= MoveNote.addressLimit else { return nil }
        var bytes: [UInt8] = []
        for _ in 0..<length { bytes.append(reader.readUInt8(from: record)) }
        guard !reader.isOverrun, let address = String(validating: bytes, as: UTF8.self) else { return nil }
        (self.step, self.address) = (step, address)
    }
}
