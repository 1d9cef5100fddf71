import FoundationEssentials

/// The file of this program, which a package may have replaced or removed since it was started.
enum OwnProgram {
    /// The kernel's own link to the program that runs, whatever became of its file.
    private static let link = "/proc/self/exe"

    private static var path: String {
        (try? FileManager.default.destinationOfSymbolicLink(atPath: link)) ?? link
    }

    /// The program that runs: by its path while the file is there.
    static var running: String { FileManager.default.isExecutableFile(atPath: path) ? path : link }

    /// What lies where it was started from, perhaps a newer one: the kernel marks the path of a replaced
    /// file.
    static var installed: String {
        let mark = " (deleted)"
        return path.hasSuffix(mark) ? String(path.dropLast(mark.count)) : path
    }
}
