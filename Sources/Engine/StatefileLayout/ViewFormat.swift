import ByteFormat
import PoolModel

/// The format of a view in a ballot record, with one entry per row of the host table.
///
///     offset  size  field                meaning
///     0       8     epoch
///     8       4     configuration id
///     12      1     feature level
///     13      1     restarting           row + 1; 0 for none
///     14      1     state                `PoolState`
///     15      1     master               row; 255 for none
///     16      13 n  entries              for each row, in order:
///       0     4       number             highest incarnation number admitted
///       4     8       removed in         epoch of the view that left the host out
///       12    1       standing, reason   bits 0-1 `HostStanding`, 2 unguarded,
///                                        3 vacant (if absent) or gated, 4-7 `RemovalReason` or 0
enum ViewFormat {
    private static let vacant: UInt8 = 8
    private static let unguarded: UInt8 = 4

    static func byteCount(hostCount: Int) -> Int { 16 + 13 * hostCount }

    static func encode(
        _ view: View,
        hostCount: Int,
        writer: inout ByteWriter,
        to bytes: inout MutableSpan<UInt8>
    ) {
        writer.write(view.epoch.rawValue, to: &bytes)
        writer.write(view.configuration, to: &bytes)
        writer.write(view.levelAndMark, to: &bytes)
        writer.write(view.state.rawValue, to: &bytes)
        writer.write(view.master?.rawValue ?? .max, to: &bytes)
        for row in 0..<hostCount {
            let entry = view.entries[HostIndex(row)]
            writer.write(entry.number.rawValue, to: &bytes)
            writer.write(entry.removedIn.rawValue, to: &bytes)
            var standing = entry.standing.rawValue | (entry.isVacant || entry.isGated ? vacant : 0)
            if entry.isUnguarded { standing |= unguarded }
            writer.write(standing | (entry.reason?.rawValue ?? 0) << 4, to: &bytes)
        }
    }

    /// Decodes into `view`; false if a value is invalid, and then `view` must not be used.
    static func decode(
        into view: inout View,
        hostCount: Int,
        reader: inout ByteReader,
        from bytes: Span<UInt8>
    ) -> Bool {
        view.epoch = Epoch(reader.readUInt64(from: bytes))
        view.configuration = reader.readUInt32(from: bytes)
        view.levelAndMark = reader.readUInt16(from: bytes)
        guard view.restarting?.row ?? 0 < hostCount else { return false }
        guard let state = PoolState(rawValue: reader.readUInt8(from: bytes)) else { return false }
        view.state = state
        let master = reader.readUInt8(from: bytes)
        guard master == .max || Int(master) < hostCount else { return false }
        view.master = master == .max ? nil : HostIndex(Int(master))
        for row in 0..<HostIndex.limit {
            guard row < hostCount else {
                view.entries[HostIndex(row)] = .none
                continue
            }
            guard let entry = entry(reader: &reader, from: bytes) else { return false }
            view.entries[HostIndex(row)] = entry
        }
        return !reader.isOverrun
    }

    private static func entry(reader: inout ByteReader, from bytes: Span<UInt8>) -> ViewEntry? {
        let number = IncarnationNumber(reader.readUInt32(from: bytes))
        let removedIn = Epoch(reader.readUInt64(from: bytes))
        let both = reader.readUInt8(from: bytes)
        guard let standing = HostStanding(rawValue: both & 3) else { return nil }
        let reason = RemovalReason(rawValue: both >> 4)
        guard reason != nil || both >> 4 == 0 else { return nil }
        var entry = ViewEntry(number: number, standing: standing, reason: reason, removedIn: removedIn)
        entry.isUnguarded = both & unguarded != 0
        if both & vacant != 0 { (entry.isVacant, entry.isGated) = (standing == .absent, standing != .absent) }
        return entry
    }
}
