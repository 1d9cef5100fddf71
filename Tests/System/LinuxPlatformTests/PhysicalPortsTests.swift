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
            "br1/lower_vnet0",
        ] {
            let path = "\(root)/\(entry)"
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        }
        #expect(PhysicalPorts.below("br0", root: root) == ["eno1", "eno2"])
        #expect(PhysicalPorts.below("eno1", root: root) == ["eno1"])
        #expect(PhysicalPorts.below("br1", root: root) == ["veth1"])
    }
}
