import Glibc

/// An aligned buffer for I/O that bypasses the page cache (O_DIRECT).
@safe
package final class AlignedBlocks {
    private let memory: UnsafeMutableRawPointer
    package let count: Int

    /// Allocates `count` bytes, aligned to 4096.
    package init(count: Int) throws(LabError) {
        precondition(count > 0 && count % 512 == 0, "a device takes whole sectors only")
        guard let memory = unsafe aligned_alloc(4096, (count + 4095) / 4096 * 4096) else {
            throw LabError("allocate \(count) bytes", errorNumber: errno)
        }
        unsafe self.memory = memory
        self.count = count
    }

    deinit { unsafe free(memory) }

    /// Reads the whole buffer from `offset`; returns zero or the error number.
    package func read(from file: LabDescriptor, at offset: Int64) -> Int32 {
        // SAFETY: the memory holds `count` bytes and lives as long as this object.
        let got = unsafe pread(file.number, memory, count, off_t(offset))
        return got == count ? 0 : got < 0 ? errno : EIO
    }

    /// Writes these bytes, zeros after them; returns zero or the error number.
    package func write(_ bytes: [UInt8], to file: LabDescriptor, at offset: Int64) -> Int32 {
        precondition(bytes.count <= count, "the bytes fit the memory")
        // SAFETY: both regions hold `count` bytes at least; they do not overlap.
        unsafe memset(memory, 0, count)
        unsafe bytes.withUnsafeBytes { source in
            guard let base = source.baseAddress else { return }
            unsafe memcpy(memory, base, source.count)
        }
        let put = unsafe pwrite(file.number, memory, count, off_t(offset))
        return put == count ? 0 : put < 0 ? errno : EIO
    }

    /// A copy of what was read.
    package var bytes: [UInt8] {
        // SAFETY: the memory holds `count` bytes, which pread filled or are whatever they were.
        unsafe [UInt8](UnsafeRawBufferPointer(start: memory, count: count))
    }
}
