import FoundationEssentials
import LinuxPlatform
import ManagerAPI

/// What a host has for its domains besides memory, asked of libvirt and of the kernel.
struct LibvirtSurroundings {
    /// Asked once for each connection: it changes with the hardware and with the emulator.
    private var cpuModels: Set<String>?
    private var isAsked = false

    /// The current capabilities; waits for libvirt.
    ///
    /// Anything that libvirt does not report is unknown and never rules the host out. For example, its test
    /// driver has no networks.
    mutating func capabilities(_ connection: LibvirtConnection) -> HostCapabilities {
        if !isAsked {
            isAsked = true
            let text = try? connection.domainCapabilities()
            let models = text.flatMap { try? DomainCapabilities($0) }?.cpuModels ?? []
            cpuModels = models.isEmpty ? nil : models
        }
        var capabilities = HostCapabilities()
        capabilities.cpuModels = cpuModels
        if let networks = try? connection.activeNetworks() {
            // Bridges and the interfaces of macvtap devices.
            let interfaces = (try? Directory.names(in: "/sys/class/net")) ?? []
            capabilities.networks = Set(networks).union(interfaces)
        }
        return capabilities
    }
}
