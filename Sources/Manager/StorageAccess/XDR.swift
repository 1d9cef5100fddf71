/// The encoding of Sun RPC, in big-endian words (RFC 4506).
enum XDR {
    static func bytes(_ words: [UInt32]) -> [UInt8] {
        words.flatMap { word in [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: word >> $0) } }
    }

    /// A message with its record mark for TCP.
    static func record(_ words: [UInt32]) -> [UInt8] {
        bytes([0x8000_0000 | UInt32(words.count * 4)] + words)
    }

    /// A string: its length, then its bytes padded to whole words.
    static func words(_ text: String) -> [UInt32] {
        [UInt32(text.utf8.count)] + words((Array(text.utf8) + [0, 0, 0])[...])
    }

    /// The whole words in `bytes`.
    static func words(_ bytes: ArraySlice<UInt8>) -> [UInt32] {
        (0..<bytes.count / 4).map { bytes.dropFirst($0 * 4).prefix(4).reduce(0) { $0 << 8 | UInt32($1) } }
    }
}
