import CLinux

/// Writes files atomically.
package enum WholeFile {
    /// Creates or replaces the file `name` in `directory` with the concatenated `pieces`.
    ///
    /// It writes a temporary file, syncs it, renames it and syncs the directory. If the write or the rename
    /// fails, the old file remains and the temporary file is removed. It blocks as long as the file system
    /// does.
    package static func write(
        _ pieces: [[UInt8]],
        as name: String,
        in directory: String,
        permissions: UInt32 = 0o600
    ) throws(SystemError) {
        let path = directory + "/" + name
        let temporary = directory + "/." + name + ".new"
        do throws(SystemError) {
            try writeSynced(pieces, to: temporary, permissions)
            let renamed = unsafe hf_rename(temporary, path)
            guard renamed == 0 else { throw SystemError("rename", path, result: renamed) }
        } catch {
            // The old file remains even if this fails.
            _ = unsafe hf_unlink(temporary)
            throw error
        }
        let folder = try Descriptor.open(directory, [.read, .directory])
        let synced = hf_fsync(folder.number)
        guard synced == 0 else { throw SystemError("fsync", directory, result: synced) }
    }

    private static func writeSynced(_ pieces: [[UInt8]], to path: String, _ permissions: UInt32)
        throws(SystemError)
    {
        let file = try Descriptor.open(path, [.write, .create, .truncate], permissions: permissions)
        for piece in pieces { try SmallFile.writeAll(piece, to: file.number, path: path) }
        let synced = hf_fsync(file.number)
        guard synced == 0 else { throw SystemError("fsync", path, result: synced) }
    }
}
