import FoundationEssentials
import SimulatorScenarios
import Testing

/// The scenario files of this source tree.
enum ScenarioDirectory {
    /// The tree's root, from this file's own path.
    static let root = #filePath.split(separator: "/").dropLast(4).reduce("") { $0 + "/" + $1 }

    /// A file of the tree as text.
    static func text(of path: String) throws -> String {
        let data = try #require(FileManager.default.contents(atPath: "\(root)/\(path)"), "no \(path)")
        return try #require(String(bytes: data, encoding: .utf8))
    }

    /// The scenarios below a directory of `Tests/Scenarios`, as paths from the root without suffix, by name.
    static func paths(in directory: String) throws -> [String] {
        let names = try FileManager.default.contentsOfDirectory(
            atPath: "\(root)/Tests/Scenarios/\(directory)"
        )
        let scenarios = names.filter { $0.hasSuffix(".scenario") }.sorted()
        try #require(!scenarios.isEmpty, "Tests/Scenarios/\(directory) is empty")
        return scenarios.map { "Tests/Scenarios/\(directory)/" + $0.dropLast(".scenario".count) }
    }

    /// The scenario of such a path.
    static func scenario(_ path: String) throws -> Scenario {
        try Scenario(text: text(of: path + ".scenario"), file: path)
    }
}
