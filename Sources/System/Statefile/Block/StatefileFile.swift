package import ByteFormat
import CLinux
package import LinuxPlatform

/// A regular file or block device for a statefile, opened to bypass the page cache.
///
/// One thread at a time uses it. Every call may block as long as the storage does. Reads come from the
/// medium, and writes are on it when the call returns (O_DIRECT and O_DSYNC). If the filesystem refuses
/// O_DIRECT (tmpfs, some FUSE), `isDirect` is false: only O_DSYNC is used, and the cache is dropped before
/// each read.
package struct StatefileFile: ~Copyable, Sendable {
    private let descriptor: Descriptor
    /// The path the file was opened with.
    package let path: String
    /// Regular file or block device.
    package let kind: FileStatus.Kind
    /// The actual size when it was opened.
    package let byteCount: Int
    /// The smallest unit of a write: the device's logical block size, 512 for a file.
    package let logicalBlockBytes: Int
    /// Whether the page cache is bypassed; if not, a write that failed may still land later.
    package let isDirect: Bool

    package static func open(
        _ path: String,
        _ access: DeviceAccess
    ) throws(StatefileError) -> StatefileFile {
        var mode: OpenMode = [.read]
        switch access {
        case .read: break
        case .readWrite: mode.formUnion([.write, .synced])
        case .exclusive: mode.formUnion([.write, .synced, isBlockDevice(path) ? .exclusive : []])
        }
        if BlockDriver(of: path) == .nbd { mode.insert(.fullySynced) }
        let opened = try openDirect(path, mode)
        let isDirect = opened.isDirect
        let descriptor = opened.descriptor
        let status: FileStatus
        do throws(SystemError) { status = try descriptor.status() } catch { throw .noSize(error) }
        switch status.kind {
        case .regular:
            return StatefileFile(
                descriptor: descriptor,
                path: path,
                kind: status.kind,
                byteCount: status.byteCount,
                logicalBlockBytes: 512,
                isDirect: isDirect
            )
        case .block:
            var bytes: UInt64 = 0
            var block: UInt32 = 0
            let result = unsafe hf_block_size(descriptor.number, &bytes, &block)
            guard result == 0 else {
                throw .noSize(SystemError(call: "ioctl(BLKGETSIZE64)", subject: path, code: -result))
            }
            return StatefileFile(
                descriptor: descriptor,
                path: path,
                kind: status.kind,
                byteCount: Int(clamping: bytes),
                logicalBlockBytes: Int(block),
                isDirect: isDirect
            )
        case .character, .directory, .other:
            throw .unusableKind(path: path, kind: status.kind)
        }
    }

    private init(
        descriptor: consuming Descriptor,
        path: String,
        kind: FileStatus.Kind,
        byteCount: Int,
        logicalBlockBytes: Int,
        isDirect: Bool
    ) {
        self.descriptor = descriptor
        self.path = path
        self.kind = kind
        self.byteCount = byteCount
        self.logicalBlockBytes = logicalBlockBytes
        self.isDirect = isDirect
    }

    /// Reads `byteCount` bytes at `offsetBytes` to the start of `buffer`.
    ///
    /// The corresponding C function is `pread`.
    package borrowing func read(
        offsetBytes: Int,
        byteCount: Int,
        into buffer: inout AlignedBuffer
    ) throws(StatefileError) {
        precondition(byteCount <= buffer.byteCount, "a read fits its buffer")
        if !isDirect { _ = hf_drop_cache(descriptor.number, kind == .block) }
        // The buffer has at least `byteCount` bytes and outlives the call.
        let got = unsafe hf_pread(descriptor.number, buffer.baseAddress, byteCount, UInt64(offsetBytes))
        guard got >= 0 else {
            throw .readFailed(failure("pread", got), offsetBytes: offsetBytes, byteCount: byteCount)
        }
        guard got == byteCount else {
            throw .shortRead(path: path, offsetBytes: offsetBytes, expected: byteCount, got: got)
        }
    }

    /// Writes the first `byteCount` bytes of `buffer` at `offsetBytes`; on the medium when it returns.
    ///
    /// The corresponding C function is `pwrite`, on a descriptor opened with O_DSYNC.
    package borrowing func write(
        _ buffer: borrowing AlignedBuffer,
        byteCount: Int,
        offsetBytes: Int
    ) throws(StatefileError) {
        precondition(byteCount <= buffer.byteCount, "a write is within its buffer")
        precondition(offsetBytes % 512 == 0 && byteCount % 512 == 0, "a write is of whole blocks")
        // As above; the memory is only read.
        let sent = unsafe hf_pwrite(descriptor.number, buffer.baseAddress, byteCount, UInt64(offsetBytes))
        guard sent >= 0 else {
            throw .writeFailed(failure("pwrite", sent), offsetBytes: offsetBytes, byteCount: byteCount)
        }
        guard sent == byteCount else {
            throw .shortWrite(path: path, offsetBytes: offsetBytes, expected: byteCount, got: sent)
        }
    }

    /// Forces everything written before to the medium; false when that failed.
    ///
    /// The C function is `fdatasync`.
    package borrowing func synchronize() -> Bool { hf_fdatasync(descriptor.number) == 0 }

    private borrowing func failure(_ call: String, _ result: Int) -> SystemError {
        SystemError(call: call, subject: path, code: Int32(truncatingIfNeeded: -result))
    }

    // MARK: opening

    private static func isBlockDevice(_ path: String) -> Bool { (try? FileStatus.of(path))?.kind == .block }

    /// Creates a regular file of `byteCount` zeros, or returns false if the path is taken.
    ///
    /// The call reuses an empty file, which an interrupted command may have left. The call removes the file
    /// if setting the size fails.
    static func make(_ path: String, byteCount: Int) throws(StatefileError) -> Bool {
        if let status = try? FileStatus.of(path), status.kind != .regular || status.byteCount > 0 {
            return false
        }
        do throws(SystemError) {
            let made = try Descriptor.open(path, [.write, .create], permissions: 0o600)
            do throws(SystemError) {
                let sized = hf_truncate(made.number, UInt64(byteCount))
                guard sized == 0 else { throw SystemError(call: "ftruncate", subject: path, code: -sized) }
                let synced = hf_fsync(made.number)
                guard synced == 0 else { throw SystemError(call: "fsync", subject: path, code: -synced) }
            } catch {
                remove(path)
                throw error
            }
        } catch {
            throw .cannotOpen(error)
        }
        return true
    }

    /// Removes the file; the corresponding C function is `unlink`.
    static func remove(_ path: String) { _ = unsafe hf_unlink(path) }

    private struct Opened: ~Copyable {
        let descriptor: Descriptor
        let isDirect: Bool
    }

    /// Opens with O_DIRECT, and falls back if the filesystem refuses it at the open or the first read.
    private static func openDirect(_ path: String, _ mode: OpenMode) throws(StatefileError) -> Opened {
        if let status = try? FileStatus.of(path), status.kind != .regular, status.kind != .block {
            throw .unusableKind(path: path, kind: status.kind)
        }
        do throws(SystemError) {
            let direct = try Descriptor.open(path, mode.union(.direct))
            if takesDirectReads(direct) { return Opened(descriptor: direct, isDirect: true) }
        } catch {
            // EINVAL: no O_DIRECT here. EBUSY: held exclusively.
            if error.code == 16 { throw .inUse(path: path) }
            if error.code != 22 { throw .cannotOpen(error) }
        }
        do throws(SystemError) {
            return Opened(descriptor: try Descriptor.open(path, mode), isDirect: false)
        } catch {
            throw error.code == 16 ? .inUse(path: path) : .cannotOpen(error)
        }
    }

    private static func takesDirectReads(_ descriptor: borrowing Descriptor) -> Bool {
        let buffer = AlignedBuffer(minimumByteCount: 4096)
        // The buffer holds the 4096 bytes. Only EINVAL means that O_DIRECT is unsupported. Other errors come
        // from the storage and show up later.
        return unsafe hf_pread(descriptor.number, buffer.baseAddress, 4096, 0) != -22
    }
}
