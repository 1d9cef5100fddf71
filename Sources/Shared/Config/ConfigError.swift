/// One mistake in a configuration file, described so that the operator can fix it.
package struct ConfigMistake: Error, Equatable, Sendable, CustomStringConvertible {
    /// Where the mistake is: `heartbeat.port`, `heartbeat.network[2].peers.lab3`; empty for the file as a
    /// whole.
    package var key: String
    /// The value as written; nil if there is none.
    package var value: String?
    /// What is wrong, what is allowed and why.
    package var problem: String

    package init(key: String, value: String?, problem: String) {
        self.key = key
        self.value = value
        self.problem = problem
    }

    /// `heartbeat.port = 70000: must be 1 ... 65535, a UDP port`.
    package var description: String {
        guard !key.isEmpty else { return problem }
        guard let value else { return "\(key): \(problem)" }
        return "\(key) = \(value): \(problem)"
    }
}

/// Everything that is wrong with one configuration file; never empty.
package struct ConfigError: Error, Equatable, Sendable, CustomStringConvertible {
    package var file: String
    /// The mistakes in the order of the file's sections.
    package var mistakes: [ConfigMistake]
    /// The file is sound, but this host was removed from its pool.
    package var isRemoved = false

    package init(file: String, mistakes: [ConfigMistake]) {
        self.file = file
        self.mistakes = mistakes
    }

    /// One line per mistake, each with the file's name.
    package var description: String {
        mistakes.map { "\(file): \($0)" }.joined(separator: "\n")
    }
}
