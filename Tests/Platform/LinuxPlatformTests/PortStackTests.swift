import FoundationEssentials
import LinuxPlatform
import Testing

@Suite("The ports below a network interface")
struct PortStackTests {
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
            let path = "\(root)/class/net/\(entry)"
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        }
        let stack = PortStack(sysfs: root)
        #expect(stack.ports(below: "br0") == ["eno1", "eno2"])
        #expect(stack.ports(below: "eno1") == ["eno1"])
        #expect(stack.ports(below: "br1") == ["veth1"])
    }
}
