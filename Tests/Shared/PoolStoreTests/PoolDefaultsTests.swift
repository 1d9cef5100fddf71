import PoolChange
import Testing

@testable import Config

@Suite("The defaults that pool get shows")
struct PoolDefaultsTests {
    private let plain = PoolSettings(networks: [.init(name: "net1", addresses: ["lab1": "10.0.0.1"])])

    private func read(_ texts: [String: String]) throws -> (DaemonSettings, AlertSettings) {
        var tree = try ConfigTree(toml: plain.toml, file: "")
        for (key, text) in ["type": "mail", "from": "p@x", "to": "a@x"] {
            tree.set("alerts.receivers.a." + key, to: text)
        }
        for (key, text) in texts.sorted(by: { $0.key < $1.key }) { tree.set(key, to: text) }
        let founder = PoolHost(row: 0, name: "lab1", publicKey: "", machine: 0)
        let settings = try PoolSettings(toml: tree.part { $0 != "alerts" }.toml, file: "")
        var host = try DaemonSettings(
            toml: "host.name = \"lab1\"\npool.host-key-file = \"/k\"\nstatefile.path = \"/s\"",
            file: "",
            shared: PoolConfiguration(id: 1, settings: settings, hostCapacity: 1, founder: founder, key: "")
        )
        host.pool = nil
        return (host, try AlertSettings(toml: tree.part { $0 == "alerts" }.toml, file: ""))
    }

    @Test("writing a default changes nothing")
    func values() throws {
        let entries = [
            "fencing.agent": #"[{ host = "lab1", program = "fence_a" }]"#,
            "alerts.receivers.b": #"{ type = "webhook", url = "http://b" }"#,
        ]
        var tree = ConfigTree()
        for (key, text) in entries { tree.set(key, to: text) }
        #expect(try read(tree.flatWithPoolDefaults.filter { !$0.value.isEmpty }) == read(entries))
    }

    @Test("every key has one", arguments: ["timing", "heartbeat", "policy", "fencing", "alerts"])
    func keys(section: String) {
        let error = #expect(throws: ConfigError.self) { try read([section + ".zzz": "1"]) }
        let known = error?.mistakes.first?.problem.split(separator: "Known here: ").last?.split(
            separator: ", "
        )
        let listed = ConfigTree.poolDefaults.keys.filter { $0.hasPrefix(section + ".") }
        #expect(known?.map { "\(section).\($0)" } == listed.sorted())
    }
}
