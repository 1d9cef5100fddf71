import DaemonConfig
import FoundationEssentials

/// The directories that the daemon writes to.
enum OwnDirectories {
    /// Creates the missing directories.
    static func make(_ paths: PathSettings) throws(StartFailure) {
        for path in [paths.stateDirectory, paths.runDirectory] {
            do {
                try FileManager.default.createDirectory(
                    atPath: path,
                    withIntermediateDirectories: true,
                    attributes: [.posixPermissions: UInt(0o755)]
                )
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
        while path != "/", !FileManager.default.fileExists(atPath: path) {
            path = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? ""
            if path.isEmpty { path = "/" }
        }
        var isDirectory = false
        return FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) && isDirectory
            && FileManager.default.isWritableFile(atPath: path)
    }
}
