import ByteFormat
import PoolModel

/// Encodes recurring records of one kind, with one stream per row.
///
/// Each word is predicted to change by the same amount as last time. A steady counter or a constant field
/// therefore takes no space. Writer and reader keep the same streams, starting from zeros. Nothing allocates
/// after `init`.
struct WordStreams: Sendable {
    /// How many words a record has.
    let width: Int
    private var last: [UInt64]
    private var move: [UInt64]

    init(rowCount: Int, width: Int) {
        self.width = width
        last = [UInt64](repeating: 0, count: rowCount * width)
        move = last
    }

    mutating func reset() {
        for index in last.indices { (last[index], move[index]) = (0, 0) }
    }

    /// Writes the next record of a row.
    mutating func encode(
        _ words: [UInt64],
        row: Int,
        writer: inout ByteWriter,
        to bytes: inout MutableSpan<UInt8>
    ) {
        precondition(words.count == width, "all records of one kind have the same fields")
        let start = row * width
        WordDelta.encode(words, writer: &writer, to: &bytes) { index, _ in
            last[start + index] &+ move[start + index]
        }
        advance(words, start: start)
    }

    /// Reads a row's next record into `words`, which has `width` words; false if the bytes are invalid.
    mutating func decode(
        into words: inout [UInt64],
        row: Int,
        reader: inout ByteReader,
        from bytes: Span<UInt8>
    ) -> Bool {
        let start = row * width
        let isWhole = WordDelta.decode(into: &words, reader: &reader, from: bytes) { index, _ in
            last[start + index] &+ move[start + index]
        }
        guard isWhole else { return false }
        advance(words, start: start)
        return true
    }

    private mutating func advance(_ words: [UInt64], start: Int) {
        for index in 0..<width {
            move[start + index] = words[index] &- last[start + index]
            last[start + index] = words[index]
        }
    }
}
