/// Whole numbers out of lent bytes, low byte first.
///
/// With `AlignedBuffer` the one place below L3 that is `unsafe`: one check for eight bytes, where a byte at a
/// time takes eight (docs/decisions/0041-words-at-once.md).
extension Span where Element == UInt8 {
    /// The number in the bytes from `offset` on; traps unless all of them lie in the span.
    @inlinable
    @inline(__always)
    public func number<Number: FixedWidthInteger & BitwiseCopyable>(at offset: Int, as type: Number.Type)
        -> Number
    {
        // The load checks its range; the bytes are initialised, and any bits of them make an integer.
        unsafe Number(littleEndian: bytes.unsafeLoadUnaligned(fromByteOffset: offset, as: Number.self))
    }
}

/// Whole numbers into lent bytes, low byte first.
extension MutableSpan where Element == UInt8 {
    /// Writes `number` into the bytes from `offset` on; traps unless all of them lie in the span.
    @inlinable
    @inline(__always)
    public mutating func set<Number: FixedWidthInteger & BitwiseCopyable>(_ number: Number, at offset: Int) {
        // The store checks its range, and any bits make bytes.
        var raw = unsafe mutableBytes
        raw.storeBytes(of: number.littleEndian, toByteOffset: offset, as: Number.self)
    }
}
