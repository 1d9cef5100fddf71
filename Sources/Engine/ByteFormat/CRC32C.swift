/// The CRC-32C checksum (Castagnoli polynomial, reflected 0x82F63B78), as iSCSI and ext4 use it.
///
/// The checksum detects torn or corrupt records; the message code protects against forgery. The computation
/// uses slicing-by-16: each step processes sixteen bytes with sixteen tables. The tables (16 KiB) are built
/// once per process, on first use. Computing a checksum does not allocate.
public struct CRC32C: BitwiseCopyable, Sendable {
    private var state: UInt32 = .max

    /// Starts an empty checksum.
    public init() {}

    /// The checksum of what was added so far.
    public var value: UInt32 { ~state }

    /// The checksum of `bytes`.
    public static func checksum(of bytes: Span<UInt8>) -> UInt32 {
        var crc = CRC32C()
        crc.add(bytes)
        return crc.value
    }

    /// Adds `bytes`, as if they followed those added before.
    public mutating func add(_ bytes: Span<UInt8>) {
        let list = CRC32C.tables
        let table = list.span
        // This one check lets the compiler drop the bounds checks of the table lookups.
        precondition(table.count == CRC32C.tableEntries, "there are sixteen tables of 256")
        var crc = state
        var index = 0
        while bytes.count - index >= 16 {
            let low = bytes.number(at: index, as: UInt64.self) ^ UInt64(crc)
            let high = bytes.number(at: index + 8, as: UInt64.self)
            crc = CRC32C.fold(low, table, followedBy: 8) ^ CRC32C.fold(high, table, followedBy: 0)
            index += 16
        }
        if bytes.count - index >= 8 {
            let word = bytes.number(at: index, as: UInt64.self) ^ UInt64(crc)
            crc = CRC32C.fold(word, table, followedBy: 0)
            index += 8
        }
        while index < bytes.count {
            crc = crc >> 8 ^ table[Int((crc ^ UInt32(bytes[index])) & 0xFF)]
            index += 1
        }
        state = crc
    }

    /// What eight bytes add to the checksum when `zeros` bytes follow them in their step.
    @inline(__always)
    private static func fold(_ word: UInt64, _ table: Span<UInt32>, followedBy zeros: Int) -> UInt32 {
        let base = 256 * zeros
        let first = table[base + 1792 + Int(word & 0xFF)] ^ table[base + 1536 + Int(word >> 8 & 0xFF)]
        let second = table[base + 1280 + Int(word >> 16 & 0xFF)] ^ table[base + 1024 + Int(word >> 24 & 0xFF)]
        let third = table[base + 768 + Int(word >> 32 & 0xFF)] ^ table[base + 512 + Int(word >> 40 & 0xFF)]
        let fourth = table[base + 256 + Int(word >> 48 & 0xFF)] ^ table[base + Int(word >> 56)]
        return first ^ second ^ (third ^ fourth)
    }

    private static let tableEntries = 4096

    /// Table k at 256 k ..< 256 (k + 1): the checksum of a byte followed by k zeros.
    private static let tables: [UInt32] = {
        var table: [UInt32] = []
        table.reserveCapacity(tableEntries)
        for byte in 0..<UInt32(256) {
            var value = byte
            for _ in 0..<8 { value = value & 1 == 0 ? value >> 1 : value >> 1 ^ 0x82F6_3B78 }
            table.append(value)
        }
        for index in 256..<tableEntries {
            let before = table[index - 256]
            table.append(before >> 8 ^ table[Int(before & 0xFF)])
        }
        return table
    }()
}
