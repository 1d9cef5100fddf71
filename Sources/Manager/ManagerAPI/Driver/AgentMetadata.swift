/// What a fence agent says about itself in its answer to `action=metadata`.
package struct AgentMetadata: Sendable {
    /// The default of each option, by its name with `_` in place of `-`; empty if it has none.
    private var defaults: [String: String]
    /// The agent closes a port or removes a key, and so wants to be told *on* at each boot.
    package let leavesPowerOn: Bool

    package init(defaults: [(option: String, value: String)], leavesPowerOn: Bool) {
        let pairs = defaults.map { (AgentMetadata.key($0.option), $0.value) }
        self.defaults = Dictionary(pairs) { first, _ in first }
        self.leavesPowerOn = leavesPowerOn
    }

    package func has(_ option: String) -> Bool { defaults[AgentMetadata.key(option)] != nil }

    package func isTrueByDefault(_ option: String) -> Bool {
        ["1", "true", "yes", "on"].contains(defaults[AgentMetadata.key(option)]?.lowercased())
    }

    /// Replaces `-` with `_` in an option's name, because agents accept both spellings.
    private static func key(_ option: String) -> String { String(option.map { $0 == "-" ? "_" : $0 }) }
}
