/// A 128-bit FNV-1a hash in hex, used to store equal definitions once and to detect damage.
///
/// It does not protect against forgery; the record's MAC does.
package enum ContentHash {
    private static let offset: UInt128 = 0x6c62_272e_07bb_0142_62b8_2175_6295_c58d
    private static let prime: UInt128 = 0x0000_0000_0100_0000_0000_0000_0000_013b

    package static func of(_ text: String) -> String {
        var hash = offset
        for byte in text.utf8 { hash = (hash ^ UInt128(byte)) &* prime }
        let digits = String(hash, radix: 16)
        return String(repeating: "0", count: 32 - digits.count) + digits
    }
}
