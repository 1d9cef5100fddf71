import Config
import LinuxPlatform

/// The directories that the daemon writes to.
enum OwnDirectories {
    static func make(_ paths: PathSettings) throws(StartFailure) {
        for path in [paths.stateDirectory, paths.runDirectory] {
            do {
                try Directory.make(path)
            } catch {
                throw StartFailure(
                    .cannotCreate,
                    "the directory \(path) cannot be created: \(error); create it, or change [paths]"
                )
            }
        }
    }

    /// Finds the directories that cannot be written or created; changes nothing.
    static func mistakes(_ paths: PathSettings) -> [ConfigMistake] {
        let named = [("state-directory", paths.stateDirectory), ("run-directory", paths.runDirectory)]
        return named.compactMap { key, path in
            guard !isWritable(path) else { return nil }
            let problem = "cannot be written to or created; choose another directory or fix its permissions"
            return ConfigMistake(key: "paths.\(key)", value: "\"\(path)\"", problem: problem)
        }
    }

    /// Whether `path` is writable; for a missing path, its nearest existing parent is checked.
    private static func isWritable(_ path: String) -> Bool {
        var path = path
        while path != "/", !SmallFile.exists(path) {
            path = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? ""
            if path.isEmpty { path = "/" }
        }
        return (try? FileStatus.of(path))?.kind == .directory && OwnProcess.mayWrite(to: path)
    }
}
