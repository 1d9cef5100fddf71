public import ByteFormat
public import PoolModel

/// The appendix of a slot that carries a manager's beat.
///
///     offset  size  field
///     0       4     magic: HFmb
///     4       8     sequence
///     12      8     count
///     20      8     seconds since 1970
enum BeatFormat {
    static let magic: UInt32 = 0x626D_4648
    static let byteCount = 28
}

extension StatefileCodec {
    /// Writes `slot`, and `beat` if there is one and it fits; does not allocate.
    public func encode<Authenticator: MessageAuthenticator & ~Copyable>(
        _ slot: Slot,
        beat: ManagerBeat?,
        into record: inout MutableSpan<UInt8>,
        authenticator: inout Authenticator
    ) {
        guard let beat, appendixRoom >= BeatFormat.byteCount else {
            return encode(slot, into: &record, authenticator: &authenticator)
        }
        var appendix = InlineArray<28, UInt8>(repeating: 0)
        var bytes = appendix.mutableSpan
        var writer = ByteWriter()
        writer.write(BeatFormat.magic, to: &bytes)
        writer.write(beat.sequence, to: &bytes)
        writer.write(beat.count, to: &bytes)
        writer.write(beat.wallSeconds, to: &bytes)
        encode(slot, appendix: bytes.span, into: &record, authenticator: &authenticator)
    }

    /// The beat in a record that `decodeSlot` has accepted; nil if it has none.
    public func beat(in record: Span<UInt8>) -> ManagerBeat? {
        var reader = ByteReader(appendix(of: record))
        guard reader.remaining >= BeatFormat.byteCount, reader.readUInt32(from: record) == BeatFormat.magic
        else { return nil }
        return ManagerBeat(
            sequence: reader.readUInt64(from: record),
            count: reader.readUInt64(from: record),
            wallSeconds: reader.readInt64(from: record)
        )
    }
}
