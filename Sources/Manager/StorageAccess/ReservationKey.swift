/// A key of a SCSI-3 persistent reservation, which names one life of one host.
///
///     bytes 0, 1   `HF`
///     byte  2      0: the life holds the unit; 1: the life is shut out of it
///     byte  3      the host's row
///     bytes 4...7  the incarnation number
package struct ReservationKey: Hashable, Sendable {
    package let row: Int
    package let number: UInt32
    /// A master holds the unit only to keep this life out.
    package let isBarrier: Bool

    private static let mark: UInt64 = 0x4846

    package init(row: Int, number: UInt32, isBarrier: Bool = false) {
        (self.row, self.number, self.isBarrier) = (row, number, isBarrier)
    }

    /// Nil for the key of another program.
    package init?(rawValue: UInt64) {
        let kind = rawValue >> 40 & 0xFF
        guard rawValue >> 48 == ReservationKey.mark, kind < 2 else { return nil }
        let number = UInt32(truncatingIfNeeded: rawValue)
        self.init(row: Int(rawValue >> 32 & 0xFF), number: number, isBarrier: kind == 1)
    }

    package var rawValue: UInt64 {
        let kind: UInt64 = isBarrier ? 1 : 0
        return ReservationKey.mark << 48 | kind << 40 | UInt64(row & 0xFF) << 32 | UInt64(number)
    }

    /// The key that keeps this life out.
    package var barrier: ReservationKey { ReservationKey(row: row, number: number, isBarrier: true) }

    /// Any key as `sg_persist` prints it, and what it stands for.
    package static func text(_ rawValue: UInt64) -> String {
        let digits = "0x" + String(rawValue, radix: 16)
        guard let key = ReservationKey(rawValue: rawValue) else { return digits + " (not Holdfast's)" }
        return digits
            + " (\(key.isBarrier ? "shuts out " : "")life \(key.number) of the host in row \(key.row))"
    }
}
