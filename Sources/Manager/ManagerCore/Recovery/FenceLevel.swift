import DaemonAPI
package import PoolModel

/// The fence agents of one host that run together and must all confirm *off*, such as two power supplies.
package struct FenceLevel: Hashable, Sendable {
    package let host: String
    package let number: Int
    package let agents: [FenceAgent]
    /// A hash of the settings that choose the devices, so that corrected settings are trusted afresh.
    package let id: String

    /// Groups `agents`, by host and then in the order in which the levels are tried.
    package static func all(of agents: [FenceAgent]) -> [FenceLevel] {
        Dictionary(grouping: agents) { "\($0.host)\n\($0.level)" }.values.map { FenceLevel($0) }
            .sorted { ($0.host, $0.number) < ($1.host, $1.number) }
    }

    private init(_ agents: [FenceAgent]) {
        (host, number, self.agents) = (agents[0].host, agents[0].level, agents)
        let devices = agents.map { "\($0.program) \($0.options.map { "\($0)=\($1)" }.sorted())" }
        id = String(ContentHash.of(([host] + devices.sorted()).joined(separator: "\n")).prefix(16))
    }

    /// The level as messages name it: `fence_apc + fence_apc (level 2 of lab3)`.
    var words: String { "\(agents.map(\.name).joined(separator: " + ")) (level \(number) of \(host))" }
}
