import CMount
package import LinuxPlatform

/// The mounts that a process sees, parsed by libmount.
///
/// Nothing here touches a mounted file system, so a dead server cannot block a caller.
package struct MountTable: Sendable {
    /// The mounts, in the kernel's order.
    package private(set) var mounts: [Mount] = []

    /// Reads this process's table; `proc` is where procfs is mounted.
    package init(proc: String = "/proc") throws(SystemError) {
        self.init(text: try MountTable.text(of: proc + "/self/mountinfo"))
    }

    /// Parses the text of a `mountinfo` file, and skips the lines that libmount cannot read.
    ///
    /// The corresponding C function is `mnt_table_parse_stream`.
    package init(text: String) {
        // The stream only reads, and is closed before its bytes go. Each text is copied out of the table.
        unsafe text.withCString { bytes in
            guard let stream = unsafe fmemopen(UnsafeMutablePointer(mutating: bytes), text.utf8.count, "r")
            else { return }
            let table = unsafe mnt_new_table()
            let iterator = unsafe mnt_new_iter(Int32(MNT_ITER_FORWARD))
            unsafe mnt_table_parse_stream(table, stream, "mountinfo")
            var line: OpaquePointer?
            while unsafe mnt_table_next_fs(table, iterator, &line) == 0 { mounts.append(unsafe Mount(line)) }
            unsafe mnt_free_iter(iterator)
            unsafe mnt_unref_table(table)
            unsafe fclose(stream)
        }
    }

    /// The mount that has the file or directory at `path`, which must be absolute and free of links.
    ///
    /// A mount hides all earlier ones at and below its directory. Only the root can stand anywhere in the
    /// table.
    package func mount(holding path: String) -> Mount? {
        mounts.last { (path + "/").hasPrefix($0.directory + "/") } ?? mounts.last { $0.directory == "/" }
    }

    /// Reads one of the kernel's tables of mounts, up to 4 MiB.
    package static func text(of file: String) throws(SystemError) -> String {
        // Most tables fit into the small buffer.
        if let bytes = try? SmallFile.read(file) { return String(decoding: bytes, as: UTF8.self) }
        return String(decoding: try SmallFile.read(file, limit: 1 << 22), as: UTF8.self)
    }
}

extension Mount {
    fileprivate init(_ line: OpaquePointer?) {
        func text(_ bytes: UnsafePointer<CChar>?) -> String {
            unsafe bytes.map { unsafe String(cString: $0) } ?? ""
        }
        directory = unsafe text(mnt_fs_get_target(line))
        type = unsafe text(mnt_fs_get_fstype(line))
        device = unsafe (hf_mount_major(line), hf_mount_minor(line))
        let pairs = unsafe text(mnt_fs_get_fs_options(line)).split(separator: ",").map { option in
            let name = option.prefix { $0 != "=" }
            return (String(name), String(option.dropFirst(name.count + 1)))
        }
        options = Dictionary(pairs) { first, _ in first }
    }
}
