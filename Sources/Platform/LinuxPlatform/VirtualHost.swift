/// Whether this host is itself a virtual machine.
package enum VirtualHost {
    /// What says so, for people: `the processor (hypervisor flag)`; nil for a physical host.
    ///
    /// Xen's dom0 has the flag as well, and runs on the bare machine. `root` stands before every path; a test
    /// has a folder of its own.
    package static func evidence(root: String = "") -> String? {
        let capabilities = SmallFile.firstLine(of: root + "/proc/xen/capabilities") ?? ""
        if capabilities.contains("control_d") { return nil }
        if hasFlag(root) { return "the processor says so (hypervisor flag)" }
        for name in ["sys_vendor", "product_name"] {
            let value = SmallFile.firstLine(of: root + "/sys/class/dmi/id/" + name) ?? ""
            if vendors.contains(where: { value.hasPrefix($0) }) { return "its firmware says so (\(value))" }
        }
        return nil
    }

    /// What the firmware of virtual machines says on processors that have no such flag.
    private static let vendors = [
        "QEMU", "KVM", "VMware", "Virtual Machine", "Xen", "Google Compute Engine", "OpenStack", "BHYVE",
    ]

    private static func hasFlag(_ root: String) -> Bool {
        // A few kilobytes for each processor.
        let bytes = (try? SmallFile.read(root + "/proc/cpuinfo", limit: 1 << 22)) ?? []
        let first = bytes.split(separator: UInt8(ascii: "\n")).first { $0.starts(with: "flags".utf8) }
        return String(decoding: first ?? [], as: UTF8.self).split(separator: " ").contains("hypervisor")
    }
}
