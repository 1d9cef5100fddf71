import CLinux

/// Reads directories and symbolic links, such as those of /proc and sysfs.
package enum Folder {
    /// The unresolved target of a symbolic link; nil if `path` is not a link.
    package static func target(ofLink path: String) -> String? {
        var room = [CChar](repeating: 0, count: 1024)
        // At most `count` characters are written.
        let length = unsafe hf_read_link(path, &room, room.count)
        guard length > 0 else { return nil }
        return String(decoding: room.prefix(length).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// Creates a folder and the missing folders above it.
    package static func make(_ path: String, permissions: UInt32 = 0o755) throws(SystemError) {
        var made = path.hasPrefix("/") ? "" : "."
        for name in path.split(separator: "/") {
            made += "/" + name
            let result = unsafe hf_make_directory(made, permissions)
            guard result == 0 || (try? FileStatus.of(made))?.kind == .directory else {
                throw SystemError("mkdir", made, result: result)
            }
        }
    }

    /// The names in a folder, without `.` and `..`, in the kernel's order.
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
