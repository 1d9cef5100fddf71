/// Reads little-endian integers from a span.
///
/// This file and `AlignedBuffer` are the only `unsafe` code in `Sources/Engine`. Reading eight bytes at once
/// needs one bounds check instead of eight (decision 0041).
extension Span where Element == UInt8 {
    /// The number at `offset`; traps if it does not lie fully inside the span.
    @inlinable
    @inline(__always)
    public func number<Number: FixedWidthInteger & BitwiseCopyable>(at offset: Int, as type: Number.Type)
        -> Number
    {
        // The load checks its range. The bytes are initialised, and any bit pattern is a valid integer.
        unsafe Number(littleEndian: bytes.unsafeLoadUnaligned(fromByteOffset: offset, as: Number.self))
    }
}

/// Writes little-endian integers into a span.
extension MutableSpan where Element == UInt8 {
    /// Writes `number` at `offset`; traps if it does not lie fully inside the span.
    @inlinable
    @inline(__always)
    public mutating func set<Number: FixedWidthInteger & BitwiseCopyable>(_ number: Number, at offset: Int) {
        // The store checks its range, and any bit pattern is valid as bytes.
        var raw = unsafe mutableBytes
        raw.storeBytes(of: number.littleEndian, toByteOffset: offset, as: Number.self)
    }
}

extension Span where Element == UInt8 {
    /// A copy of the bytes; it allocates.
    public var array: [UInt8] {
        // The pointer is used only inside the closure.
        unsafe withUnsafeBufferPointer { unsafe Array($0) }
    }
}
