import DaemonAPI
import FoundationEssentials
import LinuxPlatform
import ManagerCore
import PoolChange
import PoolModel
import Testing

@testable import Config
@testable import ManagerRuntime

private func settings(own: String) throws(ConfigError) -> DaemonSettings {
    let network = "heartbeat.network = [{ name = 'mgmt', addresses = { lab1 = '10.0.0.1' } }]\n"
    let shared = try PoolSettings(toml: network, file: "h.toml")
    let founder = PoolHost(row: 0, name: "lab1", publicKey: "", machine: 0)
    let pool = PoolConfiguration(id: 7, settings: shared, hostCapacity: 2, founder: founder, key: "")
    return try DaemonSettings(
        toml: "host.name = 'lab1'\nstatefile.path = '/dev/sdb'\n" + own,
        file: "h.toml",
        shared: pool
    )
}

private func receiver(_ lines: String) throws -> ReceiverSettings {
    try #require(try AlertSettings(toml: "[alerts.receivers.ops]\n" + lines, file: "h.toml").receivers.first)
}

private let mail = "type = 'mail'\nfrom = 'a@example.org'\nto = ['b@example.org']\n"

@Suite("Settings and messages of alerts")
struct AlertMessageTests {
    private func text(_ problems: [Problem]) -> IncidentText {
        var incident = Incident(id: "5-lab1", openedWallSeconds: 5, level: .error, title: problems[0].title)
        incident.problems = problems
        return IncidentText(
            incident: incident,
            settings: AlertSettings(),
            host: "lab1",
            wallSeconds: 86_400 * 59
        )
    }

    @Test("nothing listens unless it is asked for, and then on loopback")
    func endpoint() throws {
        #expect(try settings(own: "[metrics]\nlisten = '0.0.0.0:1'").metrics.listen == nil)
        #expect(try settings(own: "[metrics]\nhttp = true").metrics.listen?.description == "127.0.0.1:9694")
    }

    @Test("mail that leaves the host needs TLS unless the operator says otherwise")
    func encryption() throws {
        #expect(try !receiver(mail).requiresTLS)
        #expect(try receiver(mail + "url = 'smtp://localhost.example.org'").requiresTLS)
        #expect(try !receiver(mail + "url = 'smtp://relay'\nrequire-tls = false").requiresTLS)
    }

    @Test(
        "a mistake names its key and never shows a secret",
        arguments: [
            ("type = 'webhook'\nurl = 'https://ada:sesame@example.org/'", "ops.url"),
            ("type = 'webhook'\nurl = 'file:///sesame'", "ops.url"),
            ("type = 'webhook'\nurl = 'https://example.org/'\ntoken = 'sesame'", "ops.token"),
            ("type = 'webhook'", "ops.url"), ("url = 'https://example.org/'", "ops.type"),
            (mail + "password = 'sesame'", "ops.password"), (mail + "user = 'ada'", "ops.password-file"),
            ("type = 'mail'\nfrom = 'a@example.org'\nto = [\"b@c\\r\\nBcc: d@e\"]", "ops.to"),
        ]
    )
    func mistakes(lines: String, key: String) throws {
        let error = try #require(throws: ConfigError.self) { try receiver(lines) }
        #expect(
            error.mistakes.map(\.key) == ["alerts.receivers." + key] && !error.description.contains("sesame")
        )
    }

    @Test("a mail is short lines of ASCII, whatever a VM is called and however many are down")
    func hostileMail() throws {
        let problems = (1...2000).map { problem("dü\r\nBcc: x@y " + String(repeating: "\($0)", count: 300)) }
        let message = text(problems).mail(to: try receiver(mail), isFirst: true)
        let lines = message.split(separator: "\r\n")
        #expect(lines.allSatisfy { $0.utf8.count <= 78 && $0.utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7F } })
        #expect(!message.split(separator: "\r\n\r\n")[0].contains("Bcc") && message.utf8.count < 100_000)
        #expect(lines.contains("Date: 01 Mar 1970 00:00:00 +0000") && message.contains("1960 more problems"))
    }

    @Test("an update is a reply to the first mail")
    func thread() throws {
        let (text, receiver) = (text([problem("lab2")]), try receiver(mail))
        #expect(text.mail(to: receiver, isFirst: true).contains("Message-ID: <5-lab1@holdfast.invalid>"))
        let update = text.mail(to: receiver, isFirst: false)
        #expect(update.contains("In-Reply-To: <5-lab1@holdfast.invalid>") && !update.contains("ID: <5-lab1@"))
    }

    @Test("a secret that others can read is not used")
    func openSecret() throws {
        let path = FileManager.default.temporaryDirectory.path + "/holdfast-secret-\(KernelRandom.bits64())"
        defer { try? SmallFile.remove(path) }
        _ = FileManager.default.createFile(
            atPath: path,
            contents: Data("sesame\n".utf8),
            attributes: [.posixPermissions: 0o644]
        )
        let transfer = CurlTransfer(
            receiver: try receiver("type = 'webhook'\nurl-file = '\(path)'")
        )
        let error = try #require(throws: DeliveryError.self) { try transfer.check() }
        #expect(error.description.contains("chmod 600"))
    }
}
