import Config
import PoolChange
import PoolModel
import Testing

@Suite("The pool's settings as TOML")
struct PoolSettingsTests {
    private static let text = """
        [timing]
        storage-stall-tolerance = "4500ms"
        [[heartbeat.network]]
        name = "a"
        addresses = { lab1 = "10.0.0.1", "lab2.example" = "10.0.0.2" }
        [policy]
        removal-limit = 5
        [fencing]
        end = "power-off"
        """

    private func host(_ extra: String) throws -> DaemonSettings {
        let founder = PoolHost(row: 0, name: "lab1", publicKey: "", machine: 0)
        let settings = try PoolSettings(toml: Self.text, file: "pool")
        let pool = PoolConfiguration(id: 7, settings: settings, hostCapacity: 4, founder: founder, key: "")
        let own = "host.name = 'lab1'\npool.host-key-file = '/key'\nstatefile.path = '/state'\n" + extra
        return try DaemonSettings(toml: own, file: "host", shared: pool)
    }

    @Test("what is shown can be read again")
    func roundTrip() throws {
        let settings = try PoolSettings(toml: Self.text, file: "pool")
        #expect(try PoolSettings(toml: settings.toml, file: "again") == settings)
        #expect(settings.choice == .storageStallTolerance(.milliseconds(4500)))
    }

    @Test("the majority lease can be turned off, and stays so when the profile changes")
    func majorityLease() throws {
        var tree = try ConfigTree(toml: Self.text, file: "pool")
        #expect(try PoolSettings(toml: tree.toml, file: "pool").majorityLease == .seconds(120))
        tree.set("timing.majority-lease", to: "0")
        tree.set("timing.profile", to: "fast")
        let settings = try PoolSettings(toml: tree.toml, file: "pool")
        #expect(settings.majorityLease == .zero && settings.choice == .fast)
        #expect(try PoolSettings(toml: settings.toml, file: "again") == settings)
        tree.set("timing.majority-lease", to: "2h")
        #expect(throws: ConfigError.self) { try PoolSettings(toml: tree.toml, file: "pool") }
    }

    @Test("a key inside a named network can be set and removed")
    func setting() throws {
        var tree = try ConfigTree(toml: Self.text, file: "pool")
        tree.set("heartbeat.network.a.addresses.lab2.example", to: "10.0.0.9")
        tree.set("timing.profile", to: "fast")
        tree.set("policy.removal-limit", to: "")
        let settings = try PoolSettings(toml: tree.toml, file: "pool")
        #expect(settings.networks[0].addresses == ["lab1": "10.0.0.1", "lab2.example": "10.0.0.9"])
        #expect(settings.choice == .fast && !settings.other.contains("removal-limit"))
    }

    @Test(
        "a mistake is refused with its key",
        arguments: [
            ("policy.removal-limit", "-1"), ("heartbeat.network.a.addresses.lab3", "10.0.0.1"),
            ("heartbeat.network.a.addresses.lab1", "fe80::1"), ("paths", "1"), ("fencing.ending", "reset"),
        ]
    )
    func mistakes(key: String, value: String) throws {
        var tree = try ConfigTree(toml: Self.text, file: "pool")
        tree.set(key, to: value)
        let error = #expect(throws: ConfigError.self) { try PoolSettings(toml: tree.toml, file: "pool") }
        #expect(error?.mistakes.first?.key.split(separator: ".").last == key.split(separator: ".").last)
    }

    @Test("a host overrides fencing defaults, and nothing else of the pool's")
    func overrides() throws {
        #expect(try host("").fencing.end == .powerOff && host("").policy.removalLimit == 5)
        #expect(try host("fencing.end = 'reset'").fencing.end == .reset)
        #expect(
            try host("heartbeat.interfaces.a = ['eth7']").heartbeat.networks.map(\.interfaces) == [["eth7"]]
        )
        let error = #expect(throws: ConfigError.self) { try host("timing.profile = 'fast'") }
        #expect(error?.description.contains("holdfast pool set") == true)
    }
}
