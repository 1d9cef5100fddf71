import ByteFormat

/// Encodes a list of words against a prediction, so that only the words that differ take space.
///
///     v      how many words differ
///     for each of them:
///       v      how many words matched the prediction since the last differing word
///       v      word minus prediction, modulo 2^64, zigzag (0, -1, 1, -2, ... as 0, 1, 2, 3, ...)
///
/// v: seven bits per byte, low bits first (`ByteWriter.writeVariable`).
enum WordDelta {
    /// The maximum encoded size of `wordCount` words.
    ///
    /// A differing word takes up to 10 bytes, and the gap before it up to 1 byte per 127 words.
    static func largestBytes(wordCount: Int) -> Int { 10 + 11 * wordCount }

    /// Writes `words`; `predicted` receives each index and the previous word, or 0 for the first.
    static func encode(
        _ words: [UInt64],
        writer: inout ByteWriter,
        to bytes: inout MutableSpan<UInt8>,
        predicted: (_ index: Int, _ before: UInt64) -> UInt64
    ) {
        var count: UInt64 = 0
        var before: UInt64 = 0
        for index in 0..<words.count {
            if words[index] != predicted(index, before) { count += 1 }
            before = words[index]
        }
        writer.writeVariable(count, to: &bytes)
        var gap: UInt64 = 0
        before = 0
        for index in 0..<words.count {
            let difference = Int64(bitPattern: words[index] &- predicted(index, before))
            before = words[index]
            guard difference != 0 else {
                gap += 1
                continue
            }
            writer.writeVariable(gap, to: &bytes)
            writer.writeVariable(UInt64(bitPattern: difference << 1 ^ difference >> 63), to: &bytes)
            gap = 0
        }
    }

    /// Fills in every word of `words`, in order; false if the bytes are invalid.
    static func decode(
        into words: inout [UInt64],
        reader: inout ByteReader,
        from bytes: Span<UInt8>,
        predicted: (_ index: Int, _ before: UInt64) -> UInt64
    ) -> Bool {
        var left = reader.readVariable(from: bytes)
        guard left <= UInt64(words.count) else { return false }
        var gap = left > 0 ? reader.readVariable(from: bytes) : .max
        for index in 0..<words.count {
            words[index] = predicted(index, index == 0 ? 0 : words[index - 1])
            guard gap == 0 else {
                gap -= 1
                continue
            }
            let zigzag = reader.readVariable(from: bytes)
            words[index] &+= zigzag >> 1 ^ (0 &- zigzag & 1)
            left -= 1
            gap = left > 0 ? reader.readVariable(from: bytes) : .max
        }
        return left == 0 && !reader.isOverrun
    }
}
