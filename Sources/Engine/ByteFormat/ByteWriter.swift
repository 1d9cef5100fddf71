/// A cursor that writes little-endian fields into bytes lent to it.
///
/// The cursor holds only a position, so it can be used alongside a `MutableSpan`. Buffers are sized before
/// anything is written, so writing past the end is a bug and traps. The writer never allocates.
public struct ByteWriter: BitwiseCopyable, Sendable {
    /// Where the next field goes.
    public private(set) var offset: Int

    /// A cursor at `offset`.
    public init(at offset: Int = 0) {
        precondition(offset >= 0, "a format does not start before its buffer")
        self.offset = offset
    }

    /// Writes one byte.
    @inline(__always)
    public mutating func write(_ value: UInt8, to bytes: inout MutableSpan<UInt8>) {
        bytes[offset] = value
        offset += 1
    }

    /// Writes two bytes, low byte first.
    @inline(__always)
    public mutating func write(_ value: UInt16, to bytes: inout MutableSpan<UInt8>) {
        writeWhole(value, to: &bytes)
    }

    /// Writes four bytes, low byte first.
    @inline(__always)
    public mutating func write(_ value: UInt32, to bytes: inout MutableSpan<UInt8>) {
        writeWhole(value, to: &bytes)
    }

    /// Writes eight bytes, low byte first.
    @inline(__always)
    public mutating func write(_ value: UInt64, to bytes: inout MutableSpan<UInt8>) {
        writeWhole(value, to: &bytes)
    }

    /// Writes eight bytes of two's complement, low byte first.
    @inline(__always)
    public mutating func write(_ value: Int64, to bytes: inout MutableSpan<UInt8>) {
        writeWhole(value, to: &bytes)
    }

    /// Writes sixteen bytes, low byte first.
    @inline(__always)
    public mutating func write(_ value: UInt128, to bytes: inout MutableSpan<UInt8>) {
        writeWhole(UInt64(truncatingIfNeeded: value), to: &bytes)
        writeWhole(UInt64(truncatingIfNeeded: value >> 64), to: &bytes)
    }

    /// Writes sixteen bytes, high byte first, as UUIDs are written.
    public mutating func writeBigEndian(_ value: UInt128, to bytes: inout MutableSpan<UInt8>) {
        write(value.byteSwapped, to: &bytes)
    }

    /// Writes a number as LEB128, in 1 to 10 bytes.
    ///
    /// Each byte holds seven bits, low bits first. The high bit is set on all bytes but the last.
    public mutating func writeVariable(_ value: UInt64, to bytes: inout MutableSpan<UInt8>) {
        var rest = value
        while rest >= 0x80 {
            write(UInt8(truncatingIfNeeded: rest) | 0x80, to: &bytes)
            rest >>= 7
        }
        write(UInt8(truncatingIfNeeded: rest), to: &bytes)
    }

    /// Writes `count` zeros.
    public mutating func writeZeros(_ count: Int, to bytes: inout MutableSpan<UInt8>) {
        var left = count
        while left >= 8 {
            writeWhole(UInt64(0), to: &bytes)
            left -= 8
        }
        while left > 0 {
            write(UInt8(0), to: &bytes)
            left -= 1
        }
    }

    /// Writes the bytes of `source`.
    public mutating func write(contentsOf source: Span<UInt8>, to bytes: inout MutableSpan<UInt8>) {
        for index in source.indices { bytes[offset + index] = source[index] }
        offset += source.count
    }

    /// Writes a message code.
    public mutating func write(_ code: MessageCode, to bytes: inout MutableSpan<UInt8>) {
        for index in 0..<MessageCode.wordCount { writeWhole(code[word: index], to: &bytes) }
    }

    @inline(__always)
    private mutating func writeWhole<Number: FixedWidthInteger & BitwiseCopyable>(
        _ number: Number,
        to bytes: inout MutableSpan<UInt8>
    ) {
        bytes.set(number, at: offset)
        offset += MemoryLayout<Number>.size
    }
}
