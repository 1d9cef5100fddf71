/// A 128-bit FNV-1a hash in hex, used to store equal definitions once and to detect damage.
///
/// It does not protect against forgery; the record's MAC does.
package enum ContentHash {
    package static func of(_ text: String) -> String {
        // Use two words and an index: `UInt128` or an iterator is far slower in an unoptimised build.
        var (high, low): (UInt64, UInt64) = (0x6c62_272e_07bb_0142, 0x62b8_2175_6295_c58d)
        let (bytes, count) = (Array(text.utf8), text.utf8.count)
        var index = 0
        while index < count {
            low ^= UInt64(bytes[index])
            // The prime is 2^88 + 0x13b.
            let product = low.multipliedFullWidth(by: 0x13b)
            high = high &* 0x13b &+ product.high &+ low &* 0x100_0000
            low = product.low
            index += 1
        }
        let digits = String(UInt128(high) << 64 | UInt128(low), radix: 16)
        return String(repeating: "0", count: 32 - digits.count) + digits
    }
}
