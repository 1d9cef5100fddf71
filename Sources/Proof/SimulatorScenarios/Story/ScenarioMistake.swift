/// What is wrong with the text of a scenario, where, and what would be right.
package struct ScenarioMistake: Error, Equatable, Sendable, CustomStringConvertible {
    /// The name of the file.
    package var file: String
    /// The line, counted from 1.
    package var line: Int
    /// The word that was not understood; nil when the line or the file is too short.
    package var word: String?
    /// What is wrong, as a sentence without its end.
    package var problem: String
    /// What would be understood; may be empty.
    package var allowed: [String]

    /// `storage.scenario:7: 'storag' is not understood here; allowed: 'storage', 'network'`.
    package var description: String {
        let subject = word.map { "'\($0)' " } ?? ""
        let hint = allowed.isEmpty ? "" : "; allowed: " + allowed.joined(separator: ", ")
        return "\(file):\(line): \(subject)\(problem)\(hint)"
    }
}
