import FoundationEssentials
import LinuxPlatform
import Testing

@Suite("The ports below a network interface")
struct PhysicalPortsTests {
    @Test("a bridge on a VLAN on a bond has the bond's ports, and not those of its guests")
    func stack() throws {
        let root = "/tmp/holdfast-ports-\(KernelRandom.bits64())"
        defer { try? FileManager.default.removeItem(atPath: root) }
        for entry in [
            "br0/lower_bond0.7", "br0/lower_vnet0", "br0/lower_veth1", "vnet0/tun_flags",
            "bond0.7/lower_bond0",
            "bond0/lower_eno2", "bond0/lower_eno1", "eno1/device", "eno2/device", "br1/lower_veth1",
            "br1/lower_vnet0", "veth1",
        ] {
            let path = "\(root)/\(entry)"
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        }
        #expect(PhysicalPorts.below("br0", root: root) == ["eno1", "eno2"])
        #expect(PhysicalPorts.below("eno1", root: root) == ["eno1"])
        #expect(PhysicalPorts.below("br1", root: root) == ["veth1"])
    }

    @Test("a bond without monitoring has only its active card, and hazards are found at every level")
    func hazards() throws {
        let root = "/tmp/holdfast-ports-\(KernelRandom.bits64())"
        defer { try? FileManager.default.removeItem(atPath: root) }
        for directory in [
            "br0/lower_bond0", "br0/bridge", "bond0/lower_eno1", "bond0/lower_eno2", "bond0/bonding",
            "eno1/device",
            "eno2/device",
        ] { try Directory.make("\(root)/\(directory)") }
        func set(_ values: [String: String]) throws {
            for (file, value) in values {
                try (value + "\n").write(toFile: "\(root)/\(file)", atomically: false, encoding: .utf8)
            }
        }
        try set([
            "br0/bridge/stp_state": "1", "br0/bridge/forward_delay": "1500",
            "bond0/bonding/mode": "active-backup 1",
            "bond0/bonding/miimon": "0", "bond0/bonding/arp_interval": "0",
            "bond0/bonding/active_slave": "eno2",
            "bond0/bonding/lacp_rate": "slow 0",
        ])
        #expect(PhysicalPorts.below("br0", root: root) == ["eno2"])
        #expect(
            PhysicalPorts.hazards(below: "br0", root: root)
                == [.spanningTree(bridge: "br0", seconds: 30), .unmonitored(bond: "bond0")]
        )
        try set([
            "br0/bridge/stp_state": "0", "bond0/bonding/mode": "802.3ad 4", "bond0/bonding/miimon": "100",
        ])
        #expect(PhysicalPorts.below("br0", root: root) == ["eno1", "eno2"])
        #expect(PhysicalPorts.hazards(below: "br0", root: root) == [.slowLACP(bond: "bond0")])
    }
}
