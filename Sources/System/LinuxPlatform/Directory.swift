import CLinux

/// Directories and symbolic links; paths are walked as by `Descriptor.open`.
package enum Directory {
    /// The unresolved target of a symbolic link; nil if `path` is not a link.
    package static func target(ofLink path: String) -> String? {
        var room = [CChar](repeating: 0, count: 1024)
        // At most `count` characters are written.
        let length = unsafe hf_read_link(path, &room, room.count)
        guard length > 0 else { return nil }
        return String(decoding: room.prefix(length).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// `path` without links, or as it is if it leads nowhere; the corresponding C function is `realpath`.
    ///
    /// The result serves to compare names. Never open it, because any link may have led there.
    package static func resolved(_ path: String) -> String {
        var room = [CChar](repeating: 0, count: 4096)
        // The room is that of the longest path.
        let length = unsafe hf_real_path(path, &room)
        guard length > 0 else { return path }
        return String(decoding: room.prefix(length).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// The free space of the file system that holds `path`; the corresponding C function is `statvfs`.
    package static func freeBytes(at path: String) throws(SystemError) -> Int {
        let result = unsafe Int(hf_free_bytes(path))
        guard result >= 0 else { throw SystemError("statvfs", path, result: result) }
        return result
    }

    /// The corresponding C function is `symlinkat`.
    package static func makeLink(_ path: String, to target: String) throws(SystemError) {
        let result = unsafe hf_make_link(path, target)
        guard result == 0 else { throw SystemError("symlink", path, result: result) }
    }

    /// Removes a directory with its content, if there is one; links are removed, not followed.
    package static func remove(_ path: String) throws(SystemError) {
        let result = unsafe hf_remove_tree(path)
        guard result == 0 || result == -2 else { throw SystemError("rmdir", path, result: result) }
    }

    /// Creates a directory with exactly these permissions, whatever the umask; fails if the name exists.
    package static func makeNew(_ path: String, permissions: UInt32) throws(SystemError) {
        let result = unsafe hf_make_directory(path, permissions)
        guard result == 0 else { throw SystemError("mkdir", path, result: result) }
        if permissions & 0o077 != 0 { try setPermissions(permissions, of: path) }
    }

    /// Changes a directory, but never one that `path` is a link to.
    package static func setPermissions(_ permissions: UInt32, of path: String) throws(SystemError) {
        try Descriptor.open(path, [.read, .directory, .noFollow]).setPermissions(permissions, path: path)
    }

    /// Creates a directory and the missing directories above it.
    package static func make(_ path: String, permissions: UInt32 = 0o755) throws(SystemError) {
        var made = path.hasPrefix("/") ? "" : "."
        for name in path.split(separator: "/") {
            made += "/" + name
            let result = unsafe hf_make_directory(made, permissions)
            guard result == 0 || (try? FileStatus.of(made))?.kind == .directory else {
                throw SystemError("mkdir", made, result: result)
            }
        }
        if Descriptor.isUntrusted(made) { throw SystemError("mkdir", made, result: -HF_UNTRUSTED) }
    }

    /// The names in a directory, without `.` and `..`, in the kernel's order.
    package static func names(in path: String) throws(SystemError) -> [String] {
        var error: Int32 = 0
        // The handle is used by this function alone and closed by it.
        guard let handle = unsafe hf_directory_open(path, &error) else {
            throw SystemError(call: "opendir", subject: path, code: error)
        }
        defer { unsafe hf_directory_close(handle) }
        var names: [String] = []
        var room = [CChar](repeating: 0, count: 256)
        while unsafe hf_directory_next(handle, &room, room.count) == 1 {
            names.append(
                String(decoding: room.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
            )
        }
        return names
    }
}
