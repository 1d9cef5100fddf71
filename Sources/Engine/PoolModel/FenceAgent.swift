/// A program that switches a host's power, by the convention of Debian's `fence-agents` (fence-agents.md).
package struct FenceAgent: Hashable, Sendable {
    /// The name of the host whose power it switches.
    package var host: String
    /// The program's absolute path.
    package var program: String
    /// Lower levels are tried first, and all agents of one level must confirm *off*.
    package var level = 1
    /// What the program reads on standard input, besides the action and the secrets.
    package var options: [String: String] = [:]
    /// The options that are false.
    ///
    /// Agents take any value as *set*, so these only overrule a default.
    package var falseOptions: Set<String> = []
    /// Options whose value is the content of a file that only root can read.
    package var secretFiles: [String: String] = [:]
    /// How long one run of the program may take.
    package var timeout = TimeSpan.seconds(10)
    /// Whether the agent switches the host on again after the death certificate.
    package var powersOn = false

    package init(host: String, program: String) { (self.host, self.program) = (host, program) }

    /// The program's name without its directory.
    package var name: String { String(program.split(separator: "/").last ?? "") }
}
