/// Whether this host is itself a virtual machine.
package enum VirtualHost {
    /// Describes the evidence that this host is a VM; nil for a physical host.
    ///
    /// Xen's dom0 also has the hypervisor flag, but counts as physical. `root` is a prefix for every path,
    /// for tests.
    package static func evidence(root: String = "") -> String? {
        let capabilities = SmallFile.firstLine(of: root + "/proc/xen/capabilities") ?? ""
        if capabilities.hasPrefix("control_d") { return nil }
        if hasFlag(root) { return "the processor says so (hypervisor flag)" }
        for name in ["sys_vendor", "product_name"] {
            let value = SmallFile.firstLine(of: root + "/sys/class/dmi/id/" + name) ?? ""
            if vendors.contains(where: { value.hasPrefix($0) }) { return "its firmware says so (\(value))" }
        }
        return nil
    }

    /// Firmware names that identify a VM on processors without a hypervisor flag.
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
