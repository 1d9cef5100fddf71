/// The LZ4 block format, so that the record of a thousand VMs fits into one area.
///
/// The code follows the public format description, so any LZ4 library can read the output. Each sequence has
/// a token with the literal and match lengths, the literals, and a two-byte match offset. The pool record
/// compresses well because its keys and definitions repeat.
package enum BlockCompression {
    private static let shortestMatch = 4
    /// The format requires the last bytes to be literals.
    private static let literalTail = 12
    private static let longestDistance = 65_535
    private static let tableBits = 14

    /// The bytes, compressed.
    package static func compress(_ input: [UInt8]) -> [UInt8] {
        var output: [UInt8] = []
        output.reserveCapacity(input.count / 4 + 64)
        var table = [Int](repeating: -1, count: 1 << tableBits)
        var anchor = 0
        var place = 0
        let end = input.count - literalTail
        while place < end {
            let word = word(input, place)
            let slot = Int((word &* 2_654_435_761) >> UInt32(32 - tableBits))
            let candidate = table[slot]
            table[slot] = place
            guard candidate >= 0, place - candidate <= longestDistance, self.word(input, candidate) == word
            else {
                place += 1
                continue
            }
            var length = shortestMatch
            while place + length < input.count - 5, input[candidate + length] == input[place + length] {
                length += 1
            }
            append(input[anchor..<place], match: (place - candidate, length), to: &output)
            place += length
            anchor = place
        }
        append(input[anchor...], match: nil, to: &output)
        return output
    }

    private static func word(_ bytes: [UInt8], _ place: Int) -> UInt32 {
        UInt32(bytes[place]) | UInt32(bytes[place + 1]) << 8 | UInt32(bytes[place + 2]) << 16
            | UInt32(bytes[place + 3]) << 24
    }

    private static func append(
        _ literals: ArraySlice<UInt8>,
        match: (distance: Int, length: Int)?,
        to output: inout [UInt8]
    ) {
        let extra = match.map { $0.length - shortestMatch } ?? 0
        output.append(UInt8(min(literals.count, 15) << 4 | min(extra, 15)))
        appendLength(literals.count, to: &output)
        output += literals
        guard let match else { return }
        output.append(UInt8(match.distance & 0xFF))
        output.append(UInt8(match.distance >> 8))
        appendLength(extra, to: &output)
    }

    private static func appendLength(_ length: Int, to output: inout [UInt8]) {
        guard length >= 15 else { return }
        var left = length - 15
        while left >= 255 {
            output.append(255)
            left -= 255
        }
        output.append(UInt8(left))
    }

    /// The original bytes; nil if `input` is invalid or does not yield `byteCount` bytes.
    package static func decompress(_ input: ArraySlice<UInt8>, byteCount: Int) -> [UInt8]? {
        var reader = BlockReader(input: input)
        var output: [UInt8] = []
        output.reserveCapacity(byteCount)
        while let token = reader.next() {
            guard let count = reader.length(Int(token >> 4)), let literals = reader.take(count) else {
                return nil
            }
            output += literals
            guard output.count <= byteCount else { return nil }
            guard let low = reader.next() else { break }
            guard let high = reader.next(), let extra = reader.length(Int(token & 15)) else { return nil }
            let distance = Int(low) | Int(high) << 8
            let length = extra + shortestMatch
            guard (1...output.count + 1).contains(distance), distance <= output.count,
                output.count + length <= byteCount
            else { return nil }
            // A match may overlap what it writes.
            for _ in 0..<length { output.append(output[output.count - distance]) }
        }
        return output.count == byteCount ? output : nil
    }
}

/// Reads the parts of a block.
private struct BlockReader {
    var input: ArraySlice<UInt8>

    mutating func next() -> UInt8? { input.popFirst() }

    mutating func take(_ count: Int) -> ArraySlice<UInt8>? {
        guard count <= input.count else { return nil }
        defer { input = input.dropFirst(count) }
        return input.prefix(count)
    }

    /// A length whose first four bits are known; nil when the block ends within it.
    mutating func length(_ first: Int) -> Int? {
        guard first == 15 else { return first }
        var length = first
        while let byte = next() {
            length += Int(byte)
            if byte < 255 { return length }
        }
        return nil
    }
}
