/// What a VM needs of a host besides memory, as its definition says.
package struct GuestNeeds: Codable, Hashable, Sendable {
    /// How many processors it has.
    package var cpuCount: Int?
    /// The processor model that it wants by name; nil: whatever a host has.
    package var cpuModel: String?
    /// The files and devices of the host that hold its disks.
    package var storages: [String] = []
    /// The bridges and networks of the hypervisor that it is on.
    package var networks: [String] = []
    /// The memory that it takes of a host beside its own, in MiB; nil for none, or where an earlier version
    /// registered it.
    package var overheadMiB: Int?
    /// Why it cannot run on another host than its own (a device passed through); nil when it can, or where an
    /// earlier version registered it.
    package var migrationBlocker: String?

    /// No needs.
    package init() {}
}

/// What a host has for VMs besides memory; what is nil is not known, and never speaks against a host.
package struct HostCapabilities: Hashable, Sendable {
    /// How many processors it has.
    package var cpuCount: Int?
    /// The processor models that VMs can have there.
    package var cpuModels: Set<String>?
    /// The bridges and networks that VMs can be on there.
    package var networks: Set<String>?

    /// Nothing known.
    package init() {}
}
