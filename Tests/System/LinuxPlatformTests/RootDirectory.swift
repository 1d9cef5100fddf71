import FoundationEssentials

/// A directory that stands for the root of a host's file system, with the files that a test wants; removed
/// with it.
final class RootDirectory: Sendable {
    let path = FileManager.default.temporaryDirectory.path + "/holdfast-root-\(UUID().uuidString)"

    /// `files`: their texts by their paths.
    init(_ files: [String: String]) throws {
        for (name, text) in files {
            let directory = ([path] + name.split(separator: "/").dropLast().map(String.init)).joined(
                separator: "/"
            )
            try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
            try text.write(toFile: path + "/" + name, atomically: false, encoding: .utf8)
        }
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }
}
