import DaemonAPI
import ManagerAPI
package import PoolModel

/// The fence agents of one host that run together and must all confirm *off*, such as two power supplies.
package struct FenceLevel: Hashable, Sendable {
    package let host: String
    package let number: Int
    package let agents: [FenceAgent]
    /// A hash of the settings that choose the devices, so that corrected settings are trusted afresh.
    package let id: String
    /// A hash like `id` that also covers the host's machine, so that no verification passes to a replacement.
    package let proofID: String

    /// Groups `agents`, by host and then in the order in which the levels are tried.
    ///
    /// `machines` has the public key of each host, by name.
    package static func all(of agents: [FenceAgent], machines: [String: String] = [:]) -> [FenceLevel] {
        Dictionary(grouping: agents) { "\($0.host)\n\($0.level)" }.values.map {
            FenceLevel($0, machines[$0[0].host] ?? "")
        }
        .sorted { ($0.host, $0.number) < ($1.host, $1.number) }
    }

    private init(_ agents: [FenceAgent], _ machine: String) {
        host = agents[0].host
        number = agents[0].level
        self.agents = agents
        let devices = agents.map { "\($0.program) \($0.options.map { "\($0)=\($1)" }.sorted())" }
        id = String(ContentHash.of(([host] + devices.sorted()).joined(separator: "\n")).prefix(16))
        let switches = agents.flatMap(\.falseOptions).sorted().joined(separator: " ")
        proofID = "verified-" + ContentHash.of("\(id) \(switches) \(machine)").prefix(16)
    }

    /// The level as messages name it: `fence_apc + fence_apc (level 2 of lab3)`.
    var words: String { "\(agents.map(\.name).joined(separator: " + ")) (level \(number) of \(host))" }
}
