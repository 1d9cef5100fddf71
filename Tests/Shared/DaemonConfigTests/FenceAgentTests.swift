import FoundationEssentials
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

    @Test("a secret is read only from a file that no other user can read")
    func secrets() throws {
        let path = "/tmp/holdfast-secret-\(UUID())"
        defer { try? FileManager.default.removeItem(atPath: path) }
        var agent = FenceAgent(host: "lab2", program: "/bin/true")
        agent.secretFiles = ["password": path]
        #expect(throws: ConfigError.self) { try agent.readSecrets() }
        try Data("hunter2\n".utf8).write(to: URL(filePath: path))
        try FileManager.default.setAttributes([.posixPermissions: 0o640], ofItemAtPath: path)
        #expect(throws: ConfigError.self) { try agent.readSecrets() }
        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: path)
        #expect(try agent.readSecrets() == ["password": "hunter2"])
    }
}
