import FoundationEssentials
import Glibc
import PoolModel
import Testing

@testable import Config

@Suite("Fence agents in the configuration")
struct FenceAgentTests {
    private func agents(_ lines: String) throws(ConfigError) -> [FenceAgent] {
        let entry = "\n[[fencing.agent]]\nhost = \"lab2\"\nprogram = \"fence_ipmilan\"\n"
        return try SampleText.read(SampleText.correct + entry + lines).fencing.agents
    }

    @Test("options become the agent's words, and a bare program lies in /usr/sbin")
    func reading() throws {
        let lines = """
            level = 2
            options = { ip = "10.0.0.2", ipport = 623, lanplus = true, password_script = "/bin/ask" }
            secret-files = { password = "/etc/holdfast/bmc" }
            """
        var expected = FenceAgent(host: "lab2", program: "/usr/sbin/fence_ipmilan")
        expected.options = ["ip": "10.0.0.2", "ipport": "623", "lanplus": "1", "password_script": "/bin/ask"]
        (expected.level, expected.secretFiles) = (2, ["password": "/etc/holdfast/bmc"])
        #expect(try agents(lines) == [expected])
    }

    @Test(
        "dangerous options are refused, and the message does not show a secret",
        arguments: [
            (#"options = { password = "hunter2" }"#, "options.password: is a secret"),
            (#"options = { snmp_priv_passwd = "hunter2" }"#, "is a secret"),
            (#"password = "hunter2""#, "password: is a secret"),
            (#"secret-files = { password = "hunter2" }"#, "must be the absolute path"),
            (#"options = { action = "reboot" }"#, "Holdfast chooses the action"),
            (#"options = { missing-as-off = true }"#, "a wrong plug would count"),
            (#"options = { ip = "a\naction=off" }"#, "one line"),
            (#"options = { "action=off\nip" = "a" }"#, "only letters"),
        ]
    )
    func refusals(lines: String, phrase: String) throws {
        let text = try #require(throws: ConfigError.self) { try agents(lines) }.description
        #expect(text.contains(phrase) && !text.contains("hunter2"), "\(text)")
    }

    @Test("an option that is false has no value")
    func falseOptions() throws {
        let agent = try #require(try agents("options = { lanplus = false }").first)
        #expect(agent.options.isEmpty && agent.falseOptions == ["lanplus"])
    }

    @Test(
        "a set-up that would call a running host off is refused",
        arguments: [
            ("/usr/sbin/fence_apc_snmp", ["plug": "1,2"], "only the first outlet"),
            ("/usr/sbin/fence_redfish", ["ip": "b"], "without systems_uri"),
            ("/usr/sbin/fence_sbd", [:], "cuts no power"),
            ("/usr/sbin/fence_ipmilan", ["ip": "a"], "lab3 has the same options"),
            ("/bin/true", [:], "a host runs only"),
            ("/usr/sbin/fence_ipmilan", ["password_script": "/bin/true"], "name only a program in"),
            ("/usr/sbin/fence_ipmilan", ["ipmitool-path": "/etc/holdfast/agents/tool"], nil),
            ("/usr/sbin/fence_x/../nologin", [:], "a host runs only"),
            ("/etc/holdfast/agents/../key", [:], "a host runs only"),
            ("/usr/sbin/fence_ipmilan", ["ip": "b"], nil), ("/etc/holdfast/agents/pdu", [:], nil),
        ] as [(String, [String: String], String?)]
    )
    func obstacles(program: String, options: [String: String], phrase: String?) {
        var agent = FenceAgent(host: "lab2", program: program)
        var other = FenceAgent(host: "lab3", program: "/usr/sbin/fence_ipmilan")
        (agent.options, other.options) = (options, ["ip": "a"])
        let said = agent.obstacle(among: [agent, other], directory: "/etc/holdfast/agents")
        #expect(phrase.map { said?.contains($0) == true } ?? (said == nil), "\(said ?? "none")")
    }

    @Test(
        "a secret is read only from a file that no other user can read, for a program that none can change",
        .enabled(if: geteuid() == 0, "the program must belong to root")
    )
    func secrets() throws {
        let directory = "/tmp/holdfast-agents-\(UUID())"
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        func put(_ text: String, _ name: String, _ permissions: Int) throws {
            try Data(text.utf8).write(to: URL(filePath: directory + name))
            try FileManager.default.setAttributes(
                [.posixPermissions: permissions],
                ofItemAtPath: directory + name
            )
        }
        var agent = FenceAgent(host: "lab2", program: directory + "/pdu")
        agent.secretFiles = ["password": directory + "/secret"]
        try put("", "/pdu", 0o755)
        #expect(throws: ConfigError.self) { try agent.readSecrets(directory: directory) }
        for (text, permissions) in [("hunter2\n", 0o640), ("\"hunter2\"\n", 0o600)] {
            try put(text, "/secret", permissions)
            #expect(throws: ConfigError.self) { try agent.readSecrets(directory: directory) }
        }
        try put("hunter2\n", "/secret", 0o600)
        #expect(try agent.readSecrets(directory: directory) == ["password": "hunter2"])
        try put("", "/pdu", 0o775)
        #expect(throws: ConfigError.self) { try agent.readSecrets(directory: directory) }
    }
}
