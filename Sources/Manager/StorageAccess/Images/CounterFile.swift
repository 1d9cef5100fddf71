package import LinuxPlatform

/// A small file with a rising number, which tells a shared directory from a copy of it (decision 0330).
///
/// It is `.holdfast/ID` in the directory. One host writes it, and all others read it. Every call may block.
package struct CounterFile: Hashable, Sendable {
    /// The directory of the images, without links.
    package let directory: String
    package let id: String

    /// A directory of their own keeps the files out of libvirt's lists of volumes, but for one entry.
    private var store: String { directory + "/.holdfast" }
    private var path: String { store + "/" + id }

    /// Nil unless `id` is a plain name; the pool record could hold any text.
    package init?(directory: String, id: String) {
        guard !id.isEmpty, id.allSatisfy({ $0.isLetter || $0.isNumber }) else { return nil }
        self.directory = directory
        self.id = id
    }

    /// The ids of the files in a directory.
    package static func ids(in directory: String) throws(SystemError) -> [String] {
        try Directory.names(in: directory + "/.holdfast")
    }

    /// The number that the file server has now; nil if there is no such file, and 0 if it has no number.
    package func read() throws(SystemError) -> Int64? {
        if let value = try readOnce() { return value }
        // An NFS client remembers that a name was missing, until its directory is opened.
        for above in [directory, store] { _ = try? Descriptor.open(above, [.read, .directory]) }
        return try readOnce()
    }

    private func readOnce() throws(SystemError) -> Int64? {
        func number(_ how: OpenMode) throws(SystemError) -> Int64 {
            let file = try Descriptor.open(path, how.union([.read, .noFollow, .regular, .nonblocking]))
            let digits = try file.read(4096, at: 0, path: path).prefix { $0 != UInt8(ascii: "\n") }
            return Int64(String(decoding: digits, as: UTF8.self)) ?? 0
        }
        do throws(SystemError) { return try number(.direct) } catch {
            if error.name == "ENOENT" { return nil }
            guard error.name == "EINVAL" else { throw error }
            return try number([])
        }
    }

    /// Puts the number on stable storage; the file is made only for the number 1.
    ///
    /// The file keeps its length, so it needs no new space.
    package func write(_ value: Int64) throws(SystemError) {
        let file = try open(isNew: value == 1)
        let text = String(repeating: "0", count: 19 - "\(value)".count) + "\(value)\n"
        try SmallFile.writeAll(Array(text.utf8), to: file.number, path: path)
        try file.sync(path: path)
        if value == 1 { for above in [store, directory] { try WholeFile.sync(above) } }
    }

    /// The file server's time in nanoseconds since 1970, as a new file with this id shows it.
    package func serverTime() throws(SystemError) -> Int64 {
        defer { try? remove() }
        return try open(isNew: true).status().modified
    }

    package func remove() throws(SystemError) { try SmallFile.remove(path) }

    private func open(isNew: Bool) throws(SystemError) -> Descriptor {
        guard isNew else { return try Descriptor.open(path, [.write, .noFollow, .regular, .nonblocking]) }
        if !SmallFile.exists(store) {
            do throws(SystemError) { try Directory.makeNew(store, permissions: 0o755) } catch {
                guard error.name == "EEXIST" else { throw error }
            }
        }
        let file = try Descriptor.open(path, [.write, .create, .exclusive, .noFollow])
        // Other hosts may read as another user. Some file systems have no permissions.
        try? file.setPermissions(0o644, path: path)
        return file
    }
}
