/// What is wrong with the text of a scenario, where, and what would be right.
package struct ScenarioMistake: Error, Equatable, Sendable, CustomStringConvertible {
    /// The name of the file.
    package var file: String
    /// The line, counted from 1.
    package var line: Int
    /// The word that was not understood; nil when the line or the file is too short.
    package var word: String?
    /// The problem, as a sentence without final punctuation.
    package var problem: String
    /// The words that are allowed there; may be empty.
    package var allowed: [String]

    /// `storage.scenario:7: 'storag' is not understood here; allowed: 'storage', 'network'`.
    package var description: String {
        let subject = word.map { "'\($0)' " } ?? ""
        let hint = allowed.isEmpty ? "" : "; allowed: " + allowed.joined(separator: ", ")
        return "\(file):\(line): \(subject)\(problem)\(hint)"
    }
}
