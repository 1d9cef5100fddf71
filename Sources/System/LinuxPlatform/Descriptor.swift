import ByteFormat
import CLinux

/// A file descriptor that is closed with its owner.
///
/// Every descriptor of Holdfast is close-on-exec. Failures of `close` are not errors: the descriptor is gone.
package struct Descriptor: ~Copyable, Sendable {
    /// The number; valid while the owner lives.
    package let number: Int32

    /// Takes over a descriptor that nobody else closes.
    package init(owning number: Int32) {
        precondition(number >= 0, "a descriptor is not negative")
        self.number = number
    }

    deinit { _ = hf_close(number) }

    /// Gives up ownership; the caller must close the returned descriptor.
    package consuming func release() -> Int32 {
        let number = self.number
        discard self
        return number
    }

    /// Opens a file or device.
    ///
    /// The call follows a link only if no other account could have planted it (decision 0310).
    /// The corresponding C function is `openat`, with `O_CLOEXEC` and `O_NOFOLLOW`.
    package static func open(_ path: String, _ how: OpenMode, permissions: UInt32 = 0o600) throws(SystemError)
        -> Descriptor
    {
        let number = unsafe hf_open(path, how.rawValue, permissions)
        guard number >= 0 else { throw SystemError("open", path, result: number) }
        return Descriptor(owning: number)
    }

    /// Opens the file that a process runs, for reading; `open` refuses that link for another account.
    package static func openProgram(of pid: Int32) throws(SystemError) -> Descriptor {
        let number = hf_open_program(pid)
        guard number >= 0 else { throw SystemError("open", "/proc/\(pid)/exe", result: number) }
        return Descriptor(owning: number)
    }

    /// Creates a file in place of whatever has its name; a link there is removed, not followed.
    package static func replace(_ path: String, permissions: UInt32 = 0o600) throws(SystemError) -> Descriptor
    {
        try SmallFile.remove(path)
        return try open(path, [.write, .create, .exclusive], permissions: permissions)
    }

    /// Whether `open` would refuse `path` for its links; the file is not opened.
    package static func isUntrusted(_ path: String) -> Bool { unsafe hf_check_path(path) == -HF_UNTRUSTED }

    /// The corresponding C function is `fchmod`.
    package func setPermissions(_ permissions: UInt32, path: String) throws(SystemError) {
        let result = hf_set_permissions(number, permissions)
        guard result == 0 else { throw SystemError("fchmod", path, result: result) }
    }

    /// Brings the file to the medium; the corresponding C function is `fsync`.
    package func sync(path: String) throws(SystemError) {
        let result = hf_fsync(number)
        guard result == 0 else { throw SystemError("fsync", path, result: result) }
    }

    /// Another descriptor of the same open file.
    ///
    /// The corresponding C function is `fcntl(F_DUPFD_CLOEXEC)`.
    package func duplicate() throws(SystemError) -> Descriptor {
        let copy = hf_duplicate(number)
        guard copy >= 0 else { throw SystemError("dup", "descriptor \(number)", result: copy) }
        return Descriptor(owning: copy)
    }

    /// Locks the whole file exclusively until the last duplicate of this descriptor is closed.
    ///
    /// Does not wait: a lock that somebody else holds is EAGAIN. The corresponding C function is
    /// `fcntl(F_OFD_SETLK)`.
    package func lock(path: String) throws(SystemError) {
        let result = hf_lock(number, true)
        guard result == 0 else { throw SystemError("fcntl(F_OFD_SETLK)", path, result: result) }
    }

    /// Releases the lock at once.
    ///
    /// Closing is not enough: a child that another thread is starting holds a copy until it calls `exec`.
    package func unlock() { _ = hf_unlock(number) }

    /// Up to `count` bytes from `offset`.
    ///
    /// The corresponding C function is `pread`.
    package func read(_ count: Int, at offset: Int, path: String) throws(SystemError) -> [UInt8] {
        // Aligned, so that it works with direct I/O too.
        let buffer = AlignedBuffer(minimumByteCount: count)
        let got = unsafe hf_pread(number, buffer.baseAddress, count, numericCast(offset))
        guard got >= 0 else { throw SystemError("pread", path, result: got) }
        return buffer.withBytes(in: 0..<got) { bytes in bytes.indices.map { bytes[$0] } }
    }

    /// The word at the start of the file; nil if the file is shorter.
    ///
    /// The corresponding C function is `pread`.
    package func firstWord() -> Int64? {
        var word: Int64 = 0
        // Eight bytes are read into a word of eight.
        let got = unsafe hf_pread(number, &word, 8, 0)
        return got == 8 ? word : nil
    }

    /// Writes the word at the start of the file; false when that failed.
    ///
    /// The corresponding C function is `pwrite`.
    package func setFirstWord(_ word: Int64) -> Bool {
        var word = word
        // As above; the word is only read.
        return unsafe hf_pwrite(number, &word, 8, 0) == 8
    }

    /// The file's kind, size and device numbers.
    ///
    /// The corresponding C function is `fstat`.
    package func status() throws(SystemError) -> FileStatus {
        var found = hf_file_status()
        let result = unsafe hf_status_of_fd(number, &found)
        guard result == 0 else { throw SystemError("fstat", "descriptor \(number)", result: result) }
        return FileStatus(found)
    }
}

/// How a file is opened; see open(2).
package struct OpenMode: OptionSet, BitwiseCopyable, Sendable {
    /// The bits of CLinux.
    package let rawValue: UInt32
    package init(rawValue: UInt32) { self.rawValue = rawValue }

    package static let read = OpenMode(rawValue: UInt32(HF_READ))
    package static let write = OpenMode(rawValue: UInt32(HF_WRITE))
    /// Creates the file if it does not exist.
    package static let create = OpenMode(rawValue: UInt32(HF_CREATE))
    /// Fails if the file exists.
    package static let exclusive = OpenMode(rawValue: UInt32(HF_EXCLUSIVE))
    package static let truncate = OpenMode(rawValue: UInt32(HF_TRUNCATE))
    /// Bypasses the page cache.
    package static let direct = OpenMode(rawValue: UInt32(HF_DIRECT))
    /// A write returns once it is on the medium.
    package static let synced = OpenMode(rawValue: UInt32(HF_SYNCED))
    /// Fails unless the path is a directory.
    package static let directory = OpenMode(rawValue: UInt32(HF_DIRECTORY))
    package static let append = OpenMode(rawValue: UInt32(HF_APPEND))
    /// As `synced`, with O_SYNC.
    package static let fullySynced = OpenMode(rawValue: UInt32(HF_FULLY_SYNCED))
    package static let nonblocking = OpenMode(rawValue: UInt32(HF_NONBLOCK))
    /// Fails if the last name is a link, even one of root.
    package static let noFollow = OpenMode(rawValue: UInt32(HF_NOFOLLOW))
    /// Fails for a device, a FIFO, or a hard link that another account could have made.
    package static let regular = OpenMode(rawValue: UInt32(HF_REGULAR))
}

/// The result of `stat` or `fstat`.
package struct FileStatus: BitwiseCopyable, Sendable, Equatable {
    package enum Kind: UInt8, BitwiseCopyable, Sendable {
        /// None of the others: a socket, a pipe, a link.
        case other
        case regular
        case block
        case character
        case directory
    }
    package let kind: Kind
    package let permissions: UInt32
    /// The owner's uid.
    package let owner: UInt32
    /// The size of a regular file in bytes.
    package let byteCount: Int
    /// Major and minor number of a device node.
    package let device: (major: UInt32, minor: UInt32)
    package let inode: UInt64
    /// The numbers of the device that holds the file; major is 0 if there is no block device.
    package let filesystem: (major: UInt32, minor: UInt32)
    /// When the content last changed, in nanoseconds since 1970.
    package let modified: Int64

    init(_ status: hf_file_status) {
        switch Int(status.kind) {
        case Int(HF_KIND_REGULAR): kind = .regular
        case Int(HF_KIND_BLOCK): kind = .block
        case Int(HF_KIND_CHARACTER): kind = .character
        case Int(HF_KIND_DIRECTORY): kind = .directory
        default: kind = .other
        }
        permissions = status.mode
        owner = status.owner
        byteCount = Int(clamping: status.size)
        device = (status.device_major, status.device_minor)
        inode = status.inode
        modified = status.modified
        filesystem = (status.filesystem_major, status.filesystem_minor)
    }

    /// The status of `path`, following all links as the emulator would; nothing is opened.
    ///
    /// The corresponding C function is `stat`.
    package static func of(_ path: String) throws(SystemError) -> FileStatus {
        var found = hf_file_status()
        let result = unsafe hf_status_of_path(path, &found)
        guard result == 0 else { throw SystemError("stat", path, result: result) }
        return FileStatus(found)
    }

    /// When the file at `path` was made, in nanoseconds since 1970; 0 if that is not known.
    ///
    /// The corresponding C function is `statx`.
    package static func birthTime(of path: String) -> Int64 { unsafe hf_birth_time(path) }

    package static func == (left: FileStatus, right: FileStatus) -> Bool {
        left.kind == right.kind && left.permissions == right.permissions && left.owner == right.owner
            && left.byteCount == right.byteCount && left.device == right.device && left.inode == right.inode
    }
}
