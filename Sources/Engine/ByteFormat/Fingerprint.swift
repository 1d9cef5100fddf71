/// A 64-bit hash of raw bytes that detects changes to a block, valid or not.
///
/// Every step is a bijection of the state and of the input word. A change inside one aligned word of eight
/// bytes therefore always changes the hash. Wider changes are missed with probability 2^-64. The hash does
/// not protect against forgery. It is used only within one process and is never stored or sent.
public enum Fingerprint {
    private static let first: UInt64 = 0x9E37_79B1_85EB_CA87
    private static let second: UInt64 = 0xC2B2_AE3D_27D4_EB4F

    /// The hash of `bytes`.
    ///
    /// Four lanes take a word each, so that no step waits for the one before it.
    public static func of(_ bytes: Span<UInt8>) -> UInt64 {
        var (a, b, c, d) = (first, second, first &+ second, UInt64(bytes.count) &* first)
        var index = 0
        while bytes.count - index >= 32 {
            a = step(a, bytes.number(at: index, as: UInt64.self))
            b = step(b, bytes.number(at: index + 8, as: UInt64.self))
            c = step(c, bytes.number(at: index + 16, as: UInt64.self))
            d = step(d, bytes.number(at: index + 24, as: UInt64.self))
            index += 32
        }
        while bytes.count - index >= 8 {
            d = step(d, bytes.number(at: index, as: UInt64.self))
            index += 8
        }
        var rest: UInt64 = 0
        while index < bytes.count {
            rest = rest << 8 | UInt64(bytes[index])
            index += 1
        }
        let hash = step(rotate(a, 1) &+ rotate(b, 7) &+ rotate(c, 12) &+ rotate(d, 18), rest)
        let mixed = (hash ^ hash >> 33) &* second
        return mixed ^ mixed >> 29
    }

    private static func step(_ hash: UInt64, _ word: UInt64) -> UInt64 {
        rotate(hash ^ word &* second, 31) &* first &+ second
    }

    private static func rotate(_ word: UInt64, _ count: UInt64) -> UInt64 {
        word << count | word >> (64 - count)
    }
}
