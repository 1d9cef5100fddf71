/// A cursor that reads little-endian fields from bytes lent to it, and never traps on any input.
///
/// A read past the end returns zero and sets `isOverrun` permanently. A decoder can therefore read all its
/// fields and check once. The reader holds only a position and never allocates.
public struct ByteReader: BitwiseCopyable, Sendable {
    @usableFromInline
    var position: Int
    @usableFromInline
    var hasOverrun = false
    /// One past the last byte that may be read.
    public let end: Int
    /// Where the next field is read.
    @inlinable
    public var offset: Int { position }
    /// Whether any read went past the end, or a variable-length number was malformed.
    @inlinable
    public var isOverrun: Bool { hasOverrun }

    /// A cursor over `range`; a range outside the bytes it is used with reads as overrun.
    public init(_ range: Range<Int>) {
        position = range.lowerBound
        end = range.upperBound
    }

    /// How many bytes are left.
    @inlinable
    public var remaining: Int { end - offset }

    /// Reads one byte.
    @inlinable
    @inline(__always)
    public mutating func readUInt8(from bytes: Span<UInt8>) -> UInt8 {
        read(UInt8.self, from: bytes)
    }

    /// Reads two bytes, low byte first.
    @inlinable
    @inline(__always)
    public mutating func readUInt16(from bytes: Span<UInt8>) -> UInt16 {
        read(UInt16.self, from: bytes)
    }

    /// Reads four bytes, low byte first.
    @inlinable
    @inline(__always)
    public mutating func readUInt32(from bytes: Span<UInt8>) -> UInt32 {
        read(UInt32.self, from: bytes)
    }

    /// Reads eight bytes, low byte first.
    @inlinable
    @inline(__always)
    public mutating func readUInt64(from bytes: Span<UInt8>) -> UInt64 { read(UInt64.self, from: bytes) }

    /// Reads eight bytes of two's complement, low byte first.
    @inlinable
    @inline(__always)
    public mutating func readInt64(from bytes: Span<UInt8>) -> Int64 {
        read(Int64.self, from: bytes)
    }

    /// Reads sixteen bytes, low byte first.
    public mutating func readUInt128(from bytes: Span<UInt8>) -> UInt128 {
        let low = read(UInt64.self, from: bytes)
        let high = read(UInt64.self, from: bytes)
        return UInt128(high) << 64 | UInt128(low)
    }

    /// Reads sixteen bytes, high byte first, as UUIDs are written.
    public mutating func readBigEndianUInt128(from bytes: Span<UInt8>) -> UInt128 {
        readUInt128(from: bytes).byteSwapped
    }

    /// Reads a number of 1 to 10 bytes written by `ByteWriter.writeVariable`.
    ///
    /// Only the shortest form of a number that fits 64 bits is accepted; any other counts as overrun.
    @inlinable
    public mutating func readVariable(from bytes: Span<UInt8>) -> UInt64 {
        var value: UInt64 = 0
        for shift in stride(from: UInt64(0), through: 63, by: 7) {
            let byte = readUInt8(from: bytes)
            if isOverrun { return 0 }
            let bits = UInt64(byte & 0x7F)
            let isTooLarge = shift == 63 && byte > 1
            let isPadded = byte == 0 && shift > 0
            if isTooLarge || isPadded { break }
            value |= bits << shift
            if byte < 0x80 { return value }
        }
        hasOverrun = true
        return 0
    }

    /// Reads a message code.
    public mutating func readMessageCode(from bytes: Span<UInt8>) -> MessageCode {
        var code = MessageCode()
        for index in 0..<MessageCode.wordCount { code[word: index] = readUInt64(from: bytes) }
        return code
    }

    /// Skips `count` bytes.
    public mutating func skip(_ count: Int) {
        guard count >= 0, count <= remaining else {
            hasOverrun = true
            return
        }
        position += count
    }

    @inlinable
    @inline(__always)
    mutating func read<Number: FixedWidthInteger & BitwiseCopyable>(
        _ type: Number.Type,
        from bytes: Span<UInt8>
    ) -> Number {
        let byteCount = MemoryLayout<Number>.size
        guard !isOverrun, offset >= 0, byteCount <= remaining, byteCount <= bytes.count - offset else {
            hasOverrun = true
            return 0
        }
        let number = bytes.number(at: offset, as: Number.self)
        position += byteCount
        return number
    }
}
