import LinuxPlatform
import Testing

@Suite("Hosts that are virtual machines")
struct VirtualHostTests {
    private func evidence(_ files: [String: String]) throws -> String? {
        let root = try RootDirectory(files)
        return VirtualHost.evidence(root: root.path)
    }

    private let guest = [
        "proc/cpuinfo": "processor\t: 0\nflags\t\t: fpu vme hypervisor lahf_lm\n\nprocessor\t: 1\n"
    ]

    @Test("the processor or the firmware says so")
    func virtual() throws {
        #expect(try evidence(guest) != nil)
        #expect(try evidence(["sys/class/dmi/id/sys_vendor": "QEMU\n"])?.contains("QEMU") == true)
    }

    @Test("neither a bare machine nor Xen's dom0 counts as virtual")
    func bare() throws {
        let bare = ["proc/cpuinfo": "flags\t\t: fpu vme\n", "sys/class/dmi/id/sys_vendor": "Dell Inc.\n"]
        #expect(try evidence(bare) == nil)
        #expect(try evidence(guest.merging(["proc/xen/capabilities": "control_d\n"]) { $1 }) == nil)
    }
}
