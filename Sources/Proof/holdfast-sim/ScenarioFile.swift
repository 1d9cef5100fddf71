import FoundationEssentials
import SimulatorScenarios

/// A scenario with its text file and the golden trace beside it.
struct ScenarioFile {
    static let suffix = ".scenario"

    let path: String
    let scenario: Scenario

    /// Reads the file; a mistake in it ends the command with file, line and word.
    init(path: String) throws(SimExit) {
        self.path = path
        guard let text = ScenarioFile.text(of: path) else {
            throw .usage("holdfast-sim: \(ScenarioFile.obstacle(path))")
        }
        do {
            scenario = try Scenario(text: text, file: path)
        } catch {
            throw .usage("\(error)")
        }
    }

    var goldenPath: String { path.hasSuffix(Self.suffix) ? path.dropLast(9) + ".golden" : path + ".golden" }

    /// The golden trace; nil when there is none.
    var golden: String? { ScenarioFile.text(of: goldenPath) }

    /// The name of the case: the file's, without directory and suffix.
    var name: String {
        let file = path.split(separator: "/").last ?? ""
        return String(file.hasSuffix(Self.suffix) ? file.dropLast(Self.suffix.count) : file)
    }

    /// The scenarios of a directory, by name.
    static func all(in directory: String) throws(SimExit) -> [ScenarioFile] {
        var names: [String]
        do {
            names = try FileManager.default.contentsOfDirectory(atPath: directory)
        } catch {
            throw .usage(
                "holdfast-sim: the directory \(directory) cannot be read; name another with --directory"
            )
        }
        names = names.filter { $0.hasSuffix(suffix) }.sorted()
        guard !names.isEmpty else { throw .usage("holdfast-sim: \(directory) holds no *\(suffix) file") }
        var files: [ScenarioFile] = []
        for name in names { files.append(try ScenarioFile(path: directory + "/" + name)) }
        return files
    }

    static func text(of path: String) -> String? {
        FileManager.default.contents(atPath: path).flatMap { String(bytes: $0, encoding: .utf8) }
    }

    private static func cause(_ error: any Error) -> String {
        switch (error as? CocoaError)?.code {
        case .fileWriteNoPermission?: ": no permission"
        case .fileWriteOutOfSpace?: ": no space is left"
        case .fileWriteVolumeReadOnly?: ": the file system is read-only"
        case .fileNoSuchFile?: ": there is no such directory"
        default: ": \(error)"
        }
    }

    /// Explains why the file at `path` cannot be read.
    private static func obstacle(_ path: String) -> String {
        var isDirectory = false
        guard FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) else {
            return "there is no file \(path)"
        }
        if isDirectory { return "\(path) is a directory; name files in it, such as \(path)/*\(suffix)" }
        return "\(path) cannot be read: permission is denied, or it is not UTF-8 text"
    }

    /// Fails early if an output directory is missing, so that hours of work are not lost.
    static func mustBeDirectory(_ path: String, option: String) throws(SimExit) {
        var isDirectory = false
        guard FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory), isDirectory else {
            throw .usage("holdfast-sim: \(option) \(path): there is no such directory")
        }
    }

    /// Writes a text; a failure ends the command.
    static func write(_ text: String, to path: String) throws(SimExit) {
        do {
            try Data(text.utf8).write(to: URL(filePath: path), options: .atomic)
        } catch {
            throw .usage("holdfast-sim: \(path) cannot be written\(cause(error))")
        }
    }
}
