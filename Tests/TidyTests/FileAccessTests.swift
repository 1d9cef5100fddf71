import Testing

@Suite("The one file layer of decision 0310")
struct FileAccessTests {
    private static let shipped: Set = ["System", "Shared", "Daemon", "Manager", "CommandLine"]

    /// The C functions that open or change a file by its path.
    private static let functions: Set = [
        "open", "openat", "creat", "fopen", "freopen", "opendir", "scandir", "nftw", "chown", "lchown",
        "fchownat", "chmod", "fchmodat", "rename", "renameat", "renameat2", "mkdir", "mkdirat", "mkdtemp",
        "mkstemp", "mkfifo", "mknod", "link", "linkat", "symlink", "symlinkat", "unlink", "unlinkat",
        "remove",
        "rmdir", "truncate", "utime", "utimes", "utimensat", "setxattr", "chdir",
    ]

    private func files(_ suffixes: [String]) throws -> [SourceFile] {
        try SourceTree.files(in: "Sources", suffixes: suffixes).filter { Self.shipped.contains($0.directory) }
    }

    /// Those of `functions` that the line calls, as far as they are not methods or declarations.
    private func calls(in line: Substring) -> [String] {
        line.split(separator: "(", omittingEmptySubsequences: false).dropLast().compactMap { part in
            let name = String(part.reversed().prefix { $0.isLetter || $0.isNumber || $0 == "_" }.reversed())
            let before = part.dropLast(name.count)
            let isOwn =
                [".", "func ", "case "].contains(where: before.hasSuffix) && !before.hasSuffix("Glibc.")
            return Self.functions.contains(name) && !isOwn ? name : nil
        }
    }

    @Test("no shipped program uses Foundation for files")
    func foundation() throws {
        let banned: Set = [
            "FileManager", "FileHandle", "FileDescriptor", "contentsOfFile", "toFile",
            "resolvingSymlinksInPath",
        ]
        let phrases = ["Data(contentsOf:", "String(contentsOf:", ".write(to: URL", ".write(to: url"]
        for file in try files([".swift"]) {
            for (line, word) in file.uses(of: banned) {
                Issue.record(
                    "\(file.path):\(line): \(word): use SmallFile, WholeFile, Directory or Descriptor"
                )
            }
            let code = file.code.filter { !$0.isWhitespace }
            for phrase in phrases where code.contains(phrase.filter { $0 != " " }) {
                Issue.record("\(file.path): \(phrase): use SmallFile or WholeFile")
            }
        }
    }

    @Test("no shipped Swift code passes a path to the C library")
    func swift() throws {
        for file in try files([".swift"]) {
            // A path is a pointer, so such a call is marked as unsafe.
            for (index, line) in file.codeLines.enumerated() where line.contains("unsafe ") {
                let found = calls(in: line).filter {
                    !file.code.contains("func \($0)(") || line.contains("Glibc.")
                }
                #expect(found.isEmpty, "\(file.path):\(index + 1): use the file layer")
            }
        }
    }

    @Test("only path.c opens or changes a file by its path")
    func c() throws {
        // The first two name a socket that was just bound, and follow no link. The others run before `exec`.
        let allowed = ["lchown(path", "AT_SYMLINK_NOFOLLOW", "open(\"/dev/null\"", "\"cgroup.procs\""]
        for file in try files([".c", ".cpp"]) where file.name != "path.c" {
            for (index, line) in file.lines.enumerated() where !allowed.contains(where: line.contains) {
                #expect(calls(in: line).isEmpty, "\(file.path):\(index + 1): use the functions of path.c")
            }
        }
    }

    @Test("the search finds calls, and passes over methods")
    func search() {
        #expect(calls(in: "_ = unsafe chown(path, 0, 0) + Glibc.open(path, 0)") == ["chown", "open"])
        #expect(calls(in: "func open() { hf_open(path); device.open(until: now) }").isEmpty)
    }
}
