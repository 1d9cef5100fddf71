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
        #expect(found.timing.choice == .xapi(.seconds(30)) && found.policy.channelLimit == .seconds(30))
        #expect(found.timing.majorityLease == .seconds(30))
        #expect(found.xapi?.bootTimeout == .seconds(90) && found.xapi?.checkTimeout == .seconds(10))
        #expect(found.heartbeat.networks.map { "\($0.bind)" } == ["10.0.0.1:694"])
        #expect(try settings(text.replacing(Self.peerElement, with: "")).xapi?.hosts == [Self.own])
    }

    @Test(arguments: [
        ("", TimeSpan.seconds(30)), ("on-storage-loss = \"fence\"", .seconds(30)),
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

    private func network(_ bind: String, _ peer: String, _ more: String = "") -> String {
        "[[heartbeat.network]]\nname = 'n'\nbind = '\(bind)'\npeers = { \(Self.peer) = '\(peer)' }\n\(more)\n"
    }

    @Test(arguments: [
        ("lab1.example", "10.1.0.2", "numeric IPv4 or IPv6"), ("0.0.0.0", "10.1.0.2", "wildcard"),
        ("fd00::1", "10.1.0.2", "is not of the same kind"), ("fe80::1", "fe80::2", "\"fe80::1%eth0\""),
        ("fd00::1%eth0", "fd00::2", "only link-local addresses"), ("224.0.0.7", "10.1.0.2", "is a multicast"),
        ("::ffff:10.1.0.1", "10.1.0.2", "write \"10.1.0.1\""),
        ("10.1.0.1", "0.0.0.0", "is not a host address"),
        ("10.1.0.1", "10.1.0.1", "this host's own"), ("10.1.0.1", "10.1.0.2:0", "must be a numeric address"),
        ("fe80::1%eth0", "fe80::2%eth1", "the same interface"),
        ("10.0.0.1", "10.1.0.2", "binds the same address"),
    ])
    func anAddressThatCannotWorkIsRefused(bind: String, peer: String, said: String) {
        let error = #expect(throws: ConfigError.self) { try settings(text, network(bind, peer)) }
        #expect(error?.description.contains(said) == true)
    }

    @Test func fourFurtherNetworksAreTooMany() {
        let extras = String(repeating: network("10.1.0.1", "10.1.0.2"), count: 4)
        let said = #expect(throws: ConfigError.self) { try settings(text, extras) }?.description ?? ""
        #expect(said.contains("4 networks; at most 3") && said.contains("another network has the same name"))
    }

    @Test func linkLocalAddressesOfANetworkAreBehindThePortOfItsBindAddress() throws {
        let extras = network("fe80::1%eth0", "[fe80::3]:7700", "ping-target = 'fe80::fe'")
        let found = try settings(text, extras).heartbeat.networks[1]
        #expect(found.bind.description == "[fe80:0:0:0:0:0:0:1%eth0]:694" && found.pingTarget?.zone == "eth0")
        #expect(found.peers[Self.peer]?.description == "[fe80:0:0:0:0:0:0:3%eth0]:7700")
    }

    @Test(arguments: [
        "host.name = 'a'", "timing.profile = 'fast'", "heartbeat.port = 1", "fencing.guest-cgroup = '/a'",
        "statefile.path = '/a'",
    ])
    func extrasCannotOverrideXAPI(_ line: String) {
        #expect(throws: ConfigError.self) { try settings(text, line) }
    }

    /// A directory stands for sysfs, because xen_wdt needs Xen.
    @Test func xensWatchdogIsFoundBehindAnother() throws {
        let sysfs = FileManager.default.temporaryDirectory.path + "/holdfast-sysfs-\(OwnProcess.number)"
        defer { try? FileManager.default.removeItem(atPath: sysfs) }
        for (name, identity, expected) in [
            ("watchdog0", "iTCO_wdt", nil), ("watchdog1", "xen_wdt", "/dev/watchdog1"),
        ] {
            try Directory.make("\(sysfs)/\(name)")
            try WholeFile.write([Array(identity.utf8)], as: "identity", in: "\(sysfs)/\(name)")
            #expect(Dom0.xenWatchdog(sysfs: sysfs) == expected)
        }
    }
}
