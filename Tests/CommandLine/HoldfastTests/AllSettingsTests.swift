import Config
import ManagerAPI
import PoolChange
import Testing

@testable import Commands

@Suite("pool set and pool get")
struct AllSettingsTests {
    private let present = AllSettings(
        configuration: PoolSettings(networks: [.init(name: "net1", addresses: ["lab1": "10.0.0.1"])]),
        record: RecordSettings()
    )
    private let mail =
        "alerts.receivers.ops.type=mail alerts.receivers.ops.from=p@x alerts.receivers.ops.to=a@x"

    private func set(_ words: String, on settings: AllSettings? = nil) throws -> AllSettings {
        try (settings ?? present).setting(
            words.split(separator: " ").compactMap { Assignment(argument: String($0)) }
        )
    }

    @Test("each key goes to its place, and alerts leave the pool configuration alone")
    func places() throws {
        let alerts = try set(mail + " stop-grace=2min")
        #expect(alerts.configuration == present.configuration)
        let change = alerts.recordChange(from: present)
        #expect(change?.settings == ["stop-grace": "120s"] && change?.alerts?.contains("a@x") == true)
        let times = try set("timing.profile=fast", on: alerts)
        #expect(times.configuration?.profile == "fast" && times.recordChange(from: alerts) == nil)
        #expect(
            try set("alerts.receivers.ops= stop-grace= timing.profile=", on: times).differences(from: present)
                == []
        )
    }

    @Test(
        "one wrong setting refuses all",
        arguments: [
            "stop-grace=soon", "timing.profil=fast", "timing.profil=", "policy.removal-limit=101",
            "colour=red",
            "alerts.receivers.ops.to=a@x", "alerts.group-wait=1h", "parallel-moves=0",
        ]
    )
    func wrong(setting: String) {
        #expect(throws: CommandFailure.self) { try set("migration-limit=9s policy.crash-limit=2 " + setting) }
    }

    @Test("every key that pool get shows can be set, also those of fence agents")
    func entries() throws {
        let one = try set(
            "fencing.agent.1.host=lab1 fencing.agent.1.program=fence_a heartbeat.network.net1.ping-target="
        )
        let two = try set(
            "fencing.agent.2.host=lab1 fencing.agent.2.program=fence_b fencing.agent.1.level=2",
            on: one
        )
        #expect(["1", "2"].map { two.texts["fencing.agent.\($0).level"] } == ["2", "1"])
        #expect(try set("fencing.agent.1=", on: two).texts["fencing.agent.1.program"] == "fence_b")
    }

    @Test("a setting that was not read is unknown, and not its default")
    func unknown() {
        let texts = AllSettings(configuration: present.configuration).texts
        #expect(texts["policy.crash-limit"] == "3")
        #expect(["stop-grace", "alerts.receivers"].allSatisfy { texts[$0] == .some(nil) })
        #expect(AllSettings(record: RecordSettings()).texts["timing.profile"] == .some(nil))
    }

    @Test("an import restores the daemons' settings, but not the addresses of other hosts")
    func restore() throws {
        let saved = try set("timing.profile=fast heartbeat.network.net1.ping-target=10.0.0.9")
        #expect(try present.configuration?.restoring(saved.tree.toml, file: "") == saved.configuration)
        let other = PoolSettings(networks: [.init(name: "net1", addresses: ["new": "10.1.0.1"])])
        let restored = try other.restoring(saved.tree.toml, file: "")
        #expect(restored.profile == "fast" && restored.networks == other.networks)
    }
}
