public import ByteFormat
public import PoolModel

// A slot may carry more bytes between its rows and its message code. Every decoder skips them.
extension StatefileCodec {
    /// The most bytes that fit behind a slot's own fields.
    public var appendixRoom: Int {
        max(
            0,
            geometry.slotBytes - SlotFormat.byteCount(hostCount: geometry.hostCount) - SlotFormat.tailBytes
        )
    }

    /// Writes `slot` like `encode(_:into:authenticator:)`, followed by `appendix`, which must fit.
    public func encode<Authenticator: MessageAuthenticator & ~Copyable>(
        _ slot: Slot,
        appendix: Span<UInt8>,
        into record: inout MutableSpan<UInt8>,
        authenticator: inout Authenticator
    ) {
        geometry.check(slot.owner)
        precondition(record.count == geometry.slotBytes, "a slot is written whole")
        var length = SlotFormat.byteCount(hostCount: geometry.hostCount) + appendix.count
        let hasTail =
            (slot.configuration != 0 || slot.release != .unknown)
            && length + SlotFormat.tailBytes <= record.count
        if hasTail { length += SlotFormat.tailBytes }
        var writer = RecordEnvelope.begin(
            RecordPlace(.slot, owner: slot.owner),
            generation: generation,
            recordBytes: length,
            in: &record
        )
        SlotFormat.encodeBody(slot, hostCount: geometry.hostCount, writer: &writer, to: &record)
        if hasTail {
            writer.write(SlotFormat.tailMark, to: &record)
            writer.write(slot.configuration, to: &record)
            writer.write(slot.release.rawValue, to: &record)
        }
        writer.write(contentsOf: appendix, to: &record)
        RecordEnvelope.end(writer, recordBytes: length, in: &record, authenticator: &authenticator)
    }

    /// Where the appendix lies in a record that `decodeSlot` has accepted; empty if it has none.
    public func appendix(of record: Span<UInt8>) -> Range<Int> {
        var start = SlotFormat.byteCount(hostCount: geometry.hostCount) - RecordEnvelope.trailerBytes
        let end = max(start, StatefileCodec.length(of: record) - RecordEnvelope.trailerBytes)
        var reader = ByteReader(start..<end)
        if reader.remaining >= SlotFormat.tailBytes, reader.readUInt32(from: record) == SlotFormat.tailMark {
            start += SlotFormat.tailBytes
        }
        return start..<end
    }

    /// The length that a record states, without its padding; at most the bytes at hand.
    public static func length(of record: Span<UInt8>) -> Int {
        var reader = ByteReader(0..<record.count)
        reader.skip(24)
        return min(Int(reader.readUInt32(from: record)), record.count)
    }
}
