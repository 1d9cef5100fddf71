/// The file of this program, which a package may have replaced or removed since it was started.
package enum OwnProgram {
    /// The kernel's own link to the program that runs, whatever became of its file.
    private static let link = "/proc/self/exe"

    private static var path: String {
        let file = Directory.target(ofLink: link) ?? link
        // The XCP-ng bundle starts its loader by hand, and passes the program's full path as its name.
        let isLoader = file.split(separator: "/").last?.hasPrefix("ld-linux") == true
        return isLoader ? CommandLine.arguments[0] : file
    }

    /// The running program: its path if the file still exists, or else the kernel's link.
    package static var running: String { SmallFile.exists(path) ? path : link }

    /// The path of another program in the same directory.
    package static func sibling(_ name: String) -> String {
        path.split(separator: "/").dropLast().map { "/" + $0 }.joined() + "/" + name
    }

    /// The path of the installed program, which may be newer than the running one.
    ///
    /// The kernel appends a mark to the path of a replaced file.
    package static var installed: String {
        let mark = " (deleted)"
        return path.hasSuffix(mark) ? String(path.dropLast(mark.count)) : path
    }
}
