import ByteFormat
import PoolModel

/// The format of a view in a heartbeat: one entry per host, with variable-length numbers.
enum CompactViewFormat {
    private static let removalFollows: UInt8 = 0x80
    /// The flag of a vacant row; in a row whose standing is not *absent*, the same bit means *gated*.
    private static let vacant: UInt8 = 0x40
    private static let unguarded: UInt8 = 0x20

    static func encode(
        _ view: View,
        hostCount: Int,
        writer: inout ByteWriter,
        to bytes: inout MutableSpan<UInt8>
    ) {
        writer.writeVariable(view.epoch.rawValue, to: &bytes)
        writer.writeVariable(UInt64(view.configuration), to: &bytes)
        writer.writeVariable(UInt64(view.levelAndMark), to: &bytes)
        writer.write(view.state.rawValue, to: &bytes)
        writer.write(view.master?.rawValue ?? .max, to: &bytes)
        for row in 0..<hostCount {
            let entry = view.entries[HostIndex(row)]
            let hasRemoval = entry.removedIn != .zero
            let reason = entry.reason?.rawValue ?? 0
            var flags = (hasRemoval ? removalFollows : 0) | (entry.isVacant || entry.isGated ? vacant : 0)
            if entry.isUnguarded { flags |= unguarded }
            writer.write(entry.standing.rawValue | reason << 2 | flags, to: &bytes)
            writer.writeVariable(UInt64(entry.number.rawValue), to: &bytes)
            if hasRemoval { writer.writeVariable(entry.removedIn.rawValue, to: &bytes) }
        }
    }

    /// Decodes a view; nil if a value is invalid.
    static func decode(hostCount: Int, reader: inout ByteReader, from bytes: Span<UInt8>) -> View? {
        let epoch = Epoch(reader.readVariable(from: bytes))
        guard let configuration = UInt32(exactly: reader.readVariable(from: bytes)),
            let levelAndMark = UInt16(exactly: reader.readVariable(from: bytes)),
            let state = PoolState(rawValue: reader.readUInt8(from: bytes))
        else { return nil }
        var view = View(epoch: epoch, state: state)
        view.configuration = configuration
        view.levelAndMark = levelAndMark
        guard view.restarting?.row ?? 0 < hostCount else { return nil }
        let master = reader.readUInt8(from: bytes)
        guard master == .max || Int(master) < hostCount else { return nil }
        view.master = master == .max ? nil : HostIndex(Int(master))
        for row in 0..<hostCount {
            guard let entry = entry(reader: &reader, from: bytes) else { return nil }
            view.entries[HostIndex(row)] = entry
        }
        return reader.isOverrun ? nil : view
    }

    private static func entry(reader: inout ByteReader, from bytes: Span<UInt8>) -> ViewEntry? {
        let bits = reader.readUInt8(from: bytes)
        let rawReason = bits >> 2 & 7
        guard let standing = HostStanding(rawValue: bits & 3) else { return nil }
        let reason = RemovalReason(rawValue: rawReason)
        guard reason != nil || rawReason == 0 else { return nil }
        guard let number = UInt32(exactly: reader.readVariable(from: bytes)) else { return nil }
        let removedIn = bits & removalFollows == 0 ? 0 : reader.readVariable(from: bytes)
        var entry = ViewEntry(
            number: IncarnationNumber(number),
            standing: standing,
            reason: reason,
            removedIn: Epoch(removedIn)
        )
        entry.isUnguarded = bits & unguarded != 0
        if bits & vacant != 0 { (entry.isVacant, entry.isGated) = (standing == .absent, standing != .absent) }
        return entry
    }
}
