import Dom0
import FoundationEssentials
import LinuxPlatform
import LivesetEngine
import PoolModel
import Testing

@testable import Config

@Suite struct XHAConfigurationTests {
    private static let own = "bbbbbbbb-0000-0000-0000-000000000001"
    private static let peer = "aaaaaaaa-0000-0000-0000-000000000002"
    private static let peerElement = "<host><HostID>\(peer)</HostID><IPaddress>10.0.0.2</IPaddress></host>"
    private let text = """
        <?xml version="1.0" encoding="utf-8"?>
        <xhad-config version="1.0"><common-config>
        <GenerationUUID>0123456789abcdef0123456789abcdef</GenerationUUID><UDPport> 694 </UDPport>
        <host><HostID>\(own)</HostID><IPaddress>10.0.0.1</IPaddress></host>\(peerElement)
        <parameters><Unknown/></parameters></common-config><local-config><localhost><HostID>\(own)</HostID>
        <HeartbeatInterface>xenbr0</HeartbeatInterface><StateFile>/dev/sf</StateFile>
        </localhost></local-config></xhad-config>
        """

    private func settings(_ text: String, _ extras: String = "") throws(ConfigError) -> DaemonSettings {
        try DaemonSettings(
            XHAConfiguration(text, file: "xhad.conf"),
            extras: extras,
            extrasFile: "holdfast.toml"
        )
    }

    @Test func hostsAreSortedAndDefaultsAreThoseOfXhad() throws {
        let found = try settings(text)
        #expect(found.xapi?.hosts == [Self.peer, Self.own] && found.host.name == Self.own)
        #expect(found.timing.choice == .xapi(.seconds(30)) && found.policy.onStorageLoss == .stayThroughStall)
        #expect(found.timing.majorityLease == .seconds(30))
        #expect(found.xapi?.bootTimeout == .seconds(90) && found.xapi?.checkTimeout == .seconds(10))
        #expect(found.heartbeat.networks.map { "\($0.bind)" } == ["10.0.0.1:694"])
        #expect(try settings(text.replacing(Self.peerElement, with: "")).xapi?.hosts == [Self.own])
    }

    @Test(arguments: [
        ("", TimeSpan.seconds(28)), ("on-storage-loss = \"fence\"", .seconds(28)),
        ("on-storage-loss = \"stay\"", .forever), ("storage-loss-limit = \"never\"", .forever),
        ("storage-loss-limit = \"5min\"", .seconds(300)),
    ])
    func aHostStaysWithoutStorageOnlyIfTheOperatorSaysSo(line: String, limit: TimeSpan) throws {
        #expect(try settings(text, "[policy]\n" + line).policy.storageLossLimit == limit)
    }

    @Test(arguments: [
        ("config version=\"1.0", "config version=\"2.0", "xhad-config"), (" 694 ", "0", "UDPport"),
        ("0123", "", "GenerationUUID"),
        ("10.0.0.2", "name", "host[2]/IPaddress"), ("10.0.0.2", "10.0.0.1", "host[2]/IPaddress"),
        ("10.0.0.2", "fd00::2", "host[2]/IPaddress"),
        (peer, own, "host[2]/HostID"), ("<localhost><HostID>b", "<localhost><HostID>c", "localhost/HostID"),
        ("/dev/sf", "", "StateFile"),
        ("<Unknown/>", "<HeartbeatInterval>x</HeartbeatInterval>", "HeartbeatInterval"),
        ("xenbr0", "", "HeartbeatInterface"),
        ("</localhost>", "<WatchdogMode>NONE</WatchdogMode></localhost>", "WatchdogMode"),
        ("</xhad-config>", "", "line 7"),
    ])
    func aMistakeNamesItsElement(right: String, wrong: String, named: String) {
        let error = #expect(throws: ConfigError.self) { try settings(text.replacing(right, with: wrong)) }
        #expect(error?.description.contains(named) == true)
    }

    @Test func extrasAddNetworksWeightAndKey() throws {
        let found = try settings(
            text,
            """
            host.weight = 7
            pool.key-file = "/key"
            xapi = { wake = false, ping-target = "10.0.0.254" }
            heartbeat.network = [{ name = "storage", bind = "10.1.0.1", peers = { \(Self.peer) = "10.1.0.2" } }]
            """
        )
        #expect(
            found.heartbeat.networks.map(\.name) == ["xenbr0", "storage"]
                && found.heartbeat.networks[0].pingTarget != nil
        )
        #expect(found.host.weight == 7 && found.xapi?.derivesKey == false && found.xapi?.wakes == false)
    }

    @Test(arguments: [
        "host.name = 'a'", "timing.profile = 'fast'", "heartbeat.port = 1", "fencing.guest-cgroup = '/a'",
        "statefile.path = '/a'",
    ])
    func extrasCannotOverrideXAPI(_ line: String) {
        #expect(throws: ConfigError.self) { try settings(text, line) }
    }

    /// A folder stands for sysfs, because xen_wdt needs Xen.
    @Test func xensWatchdogIsFoundBehindAnother() throws {
        let sysfs = FileManager.default.temporaryDirectory.path + "/holdfast-sysfs-\(OwnProcess.number)"
        defer { try? FileManager.default.removeItem(atPath: sysfs) }
        for (name, identity, expected) in [
            ("watchdog0", "iTCO_wdt", nil), ("watchdog1", "xen_wdt", "/dev/watchdog1"),
        ] {
            try Folder.make("\(sysfs)/\(name)")
            try WholeFile.write([Array(identity.utf8)], as: "identity", in: "\(sysfs)/\(name)")
            #expect(Dom0.xenWatchdog(sysfs: sysfs) == expected)
        }
    }
}
