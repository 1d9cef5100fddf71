import LinuxPlatform
import Testing

@testable import Config

/// The configuration held against the ports and addresses of the host that runs the tests.
@Suite struct HostMistakeTests {
    private static func settings(bind: String, interfaces: String) throws -> DaemonSettings {
        let text = SampleText.with("lab1 = \"\(bind)\"", insteadOf: #"lab1 = "10.77.0.1""#)
            .replacing(#"["eth0"]"#, with: interfaces)
        return try SampleText.read(text)
    }

    @Test func whatThisHostHasIsRight() throws {
        let ports = try OwnPorts()
        #expect(ports.names.contains("lo"))
        for bind in ["127.0.0.1", "127.0.30.1"] {
            let settings = try Self.settings(bind: bind, interfaces: #"["lo"]"#)
            #expect(settings.foreignAddresses(among: ports) == [])
            #expect(settings.missingPorts(among: ports).isEmpty)
        }
    }

    @Test func addressesAndPortsThatThisHostHasNotAreNamed() throws {
        // 192.0.2.0/24 is for documentation (RFC 5737).
        let settings = try Self.settings(bind: "192.0.2.1", interfaces: #"["lo", "holdfast-none"]"#)
        let ports = try OwnPorts()
        let address = try #require(settings.foreignAddresses(among: ports).first)
        #expect(
            address.description.hasPrefix(
                "heartbeat.network.storage-a.addresses.lab1 = \"192.0.2.1\": is not an address of this"
            )
        )
        #expect(address.description.contains("127.0.0.1 (lo)"))
        let missing = settings.missingPorts(among: ports)
        #expect(missing.map(\.port) == ["holdfast-none"])
        #expect(missing.first?.mistake.key == "heartbeat.interfaces.storage-a")
    }
}
