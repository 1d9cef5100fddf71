import CLZ4

/// The LZ4 block format, in which format 1 compresses a record area.
enum LZ4Block {
    /// The corresponding C function is `LZ4_compress_default`.
    static func compress(_ input: [UInt8]) -> [UInt8] {
        precondition(input.count <= LZ4_MAX_INPUT_SIZE, "a record is far smaller than 2 GiB")
        let room = LZ4_compressBound(Int32(input.count))
        var output = [UInt8](repeating: 0, count: Int(room))
        // Both sizes are those of the arrays. With this much room the call cannot fail.
        let count = unsafe LZ4_compress_default(input, &output, Int32(input.count), room)
        return Array(output.prefix(Int(count)))
    }

    /// The original bytes; nil if `input` is invalid or does not yield `byteCount` bytes.
    ///
    /// The corresponding C function is `LZ4_decompress_safe`.
    static func decompress(_ input: [UInt8], byteCount: Int) -> [UInt8]? {
        guard let count = Int32(exactly: input.count), let room = Int32(exactly: byteCount) else {
            return nil
        }
        var output = [UInt8](repeating: 0, count: byteCount)
        // The call stays within both sizes, whatever the input holds.
        return unsafe LZ4_decompress_safe(input, &output, count, room) == room ? output : nil
    }
}
