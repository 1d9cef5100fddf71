/// A descriptor of another process, as /proc shows it.
///
/// Listing descriptors touches no file system but /proc, so a dead file server cannot block it.
package struct OpenFile: Hashable, Sendable {
    /// The path without links, or a name such as `socket:[4711]`.
    package let path: String
    /// The link in /proc that leads to the file itself.
    package let link: String
    /// The file is open for reading and writing, as a disk image is.
    ///
    /// A log is open only for writing.
    package let isReadWrite: Bool

    /// The open files of a process; empty if it has ended, or may not be looked at.
    package static func all(of pid: Int32) -> [OpenFile] {
        numbers(of: pid).compactMap { number in
            let link = "/proc/\(pid)/fd/\(number)"
            return Directory.target(ofLink: link).map { path in
                let isReadWrite = path.hasPrefix("/") && accessMode(of: number, pid) == 2
                return OpenFile(path: path, link: link, isReadWrite: isReadWrite)
            }
        }
    }

    /// The numbers of a process's descriptors.
    package static func numbers(of pid: Int32) -> [String] {
        (try? Directory.names(in: "/proc/\(pid)/fd")) ?? []
    }

    /// The two lowest bits of its flags, where 2 is O_RDWR; see proc_pid_fdinfo(5).
    private static func accessMode(of number: String, _ pid: Int32) -> Int? {
        let text = String(
            decoding: (try? SmallFile.read("/proc/\(pid)/fdinfo/\(number)")) ?? [],
            as: UTF8.self
        )
        let line = text.split(separator: "\n").first { $0.hasPrefix("flags:") }
        return line.flatMap { Int($0.filter(\.isNumber), radix: 8) }.map { $0 & 3 }
    }
}
