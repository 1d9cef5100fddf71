import CLinux

/// Writes files atomically.
package enum WholeFile {
    /// Creates or replaces the file `name` in `directory` with the concatenated `pieces`.
    ///
    /// The call writes a temporary file, syncs it, renames it and syncs the directory. If the write or the
    /// rename fails, the old file remains and the temporary file is removed. The call blocks as long as the
    /// file system does. The umask does not change `permissions`.
    package static func write(
        _ pieces: [[UInt8]],
        as name: String,
        in directory: String,
        permissions: UInt32 = 0o600,
        owner: Account? = nil
    ) throws(SystemError) {
        let path = directory + "/" + name
        let temporary = directory + "/." + name + ".new"
        do throws(SystemError) {
            let file = try Descriptor.replace(temporary, permissions: permissions)
            for piece in pieces { try SmallFile.writeAll(piece, to: file.number, path: temporary) }
            if permissions != 0o600 { try file.setPermissions(permissions, path: temporary) }
            let owned = if let owner { hf_set_owner(file.number, owner.user) } else { Int32(0) }
            guard owned == 0 else { throw SystemError("fchown", temporary, result: owned) }
            try file.sync(path: temporary)
            _ = consume file
            try rename(temporary, to: path)
        } catch {
            // The old file remains even if this fails.
            _ = unsafe hf_unlink(temporary)
            throw error
        }
        try sync(directory)
    }

    /// Like `write`, but a file of up to one block needs no free space once it has been written.
    ///
    /// The call overwrites a spare file, and swaps the two. A file system that copies on write needs space
    /// anyway.
    package static func swap(in bytes: [UInt8], as name: String, in directory: String) throws(SystemError) {
        let (path, spare) = (directory + "/" + name, directory + "/." + name + ".spare")
        try overwrite(spare, with: bytes)
        guard unsafe hf_exchange(spare, path) != 0 else { return try sync(directory) }
        // The file is new, or the file system cannot swap.
        try rename(spare, to: path)
        try sync(directory)
        try? overwrite(spare, with: bytes)
    }

    private static func overwrite(_ path: String, with bytes: [UInt8]) throws(SystemError) {
        let file = try Descriptor.open(path, [.write, .create, .noFollow, .regular])
        try SmallFile.writeAll(bytes, to: file.number, path: path)
        let cut = hf_truncate(file.number, UInt64(bytes.count))
        guard cut == 0 else { throw SystemError("ftruncate", path, result: cut) }
        try file.sync(path: path)
    }

    package static func rename(_ old: String, to path: String) throws(SystemError) {
        let renamed = unsafe hf_rename(old, path)
        guard renamed == 0 else { throw SystemError("rename", path, result: renamed) }
    }

    /// Brings a file or a directory to the medium.
    package static func sync(_ path: String) throws(SystemError) {
        try Descriptor.open(path, .read).sync(path: path)
    }
}
