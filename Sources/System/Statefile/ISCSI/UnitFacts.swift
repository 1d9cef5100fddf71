/// The properties that a logical unit reports.
struct UnitFacts: Equatable {
    /// The unit's identity, which is the same over every portal.
    var identity = UnitIdentity()
    /// Bytes of a block, and how many there are.
    var blockBytes = 0
    var blockCount: UInt64 = 0
    /// The maximum bytes per transfer; nil if the unit states no limit.
    var transferLimitBytes: Int?
    /// Whether the unit supports FUA, which puts a write on the medium before it is acknowledged.
    var hasFUA = false
    var isWriteProtected = false

    /// The size in bytes, clamped to `Int`.
    var byteCount: Int {
        Int(clamping: blockCount.multipliedReportingOverflow(by: UInt64(blockBytes)).partialValue)
    }

    /// READ CAPACITY (16): SBC, *parameter data*.
    mutating func parseCapacity(_ answer: [UInt8]) -> Bool {
        guard answer.count >= 12 else { return false }
        blockCount = UnitFacts.number(answer[0..<8]) &+ 1
        blockBytes = Int(UnitFacts.number(answer[8..<12]))
        return true
    }

    /// MODE SENSE (6): the device-specific parameter of a disk.
    mutating func parseModes(_ answer: [UInt8]) {
        guard answer.count >= 4 else { return }
        isWriteProtected = answer[2] & 0x80 != 0
        hasFUA = answer[2] & 0x10 != 0
    }

    /// INQUIRY, page B0h, *block limits*.
    mutating func parseLimits(_ answer: [UInt8]) {
        guard answer.count >= 12, blockBytes > 0 else { return }
        let blocks = UnitFacts.number(answer[8..<12])
        if blocks > 0 { transferLimitBytes = Int(clamping: blocks) * blockBytes }
    }

    static func number(_ bytes: ArraySlice<UInt8>) -> UInt64 { bytes.reduce(0) { $0 << 8 | UInt64($1) } }
}

/// A logical unit's identity from INQUIRY, which is the same over every port.
struct UnitIdentity: Hashable {
    /// The unit's designators (page 83h) that name the unit and not the port, in a fixed order.
    private(set) var names: [[UInt8]] = []
    /// The unit's serial number (page 80h).
    private(set) var serial: [UInt8] = []

    /// Whether the unit reported any identity.
    var isKnown: Bool { !names.isEmpty || !serial.isEmpty }

    /// INQUIRY, page 83h: SPC, *device identification*.
    mutating func parseDesignators(_ answer: [UInt8]) {
        guard answer.count >= 4, answer[1] == 0x83 else { return }
        var rest = answer.dropFirst(4)
        var found: [[UInt8]] = []
        while rest.count >= 4 {
            let start = rest.startIndex
            let length = Int(rest[start + 3])
            guard rest.count >= 4 + length else { break }
            // Bits 4 and 5: 0 for what belongs to the logical unit.
            if rest[start + 1] & 0x30 == 0 {
                found.append([rest[start + 1] & 0x0F] + rest[start + 4..<start + 4 + length])
            }
            rest = rest.dropFirst(4 + length)
        }
        names = found.sorted { $0.lexicographicallyPrecedes($1) }
    }

    /// INQUIRY, page 80h: SPC, *unit serial number*.
    mutating func parseSerial(_ answer: [UInt8]) {
        guard answer.count >= 4, answer[1] == 0x80 else { return }
        let length = Int(answer[2]) << 8 | Int(answer[3])
        serial = Array(answer.dropFirst(4).prefix(length))
    }

    /// Describes how this identity differs from `other`.
    ///
    /// The text is the serial number if that differs. Otherwise it is the first designator that `other`
    /// lacks, in hexadecimal as in /dev/disk/by-id.
    func words(unlike other: UnitIdentity) -> String {
        let text = String(decoding: serial.filter { (33...126).contains($0) }, as: UTF8.self)
        if serial != other.serial, !text.isEmpty { return "serial number \(text)" }
        guard let name = names.first(where: { !other.names.contains($0) }) else { return "without a name" }
        return name.dropFirst().map { byte in (byte < 16 ? "0" : "") + String(byte, radix: 16) }.joined()
    }
}
