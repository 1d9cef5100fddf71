import HypervisorAPI

/// What VMs of the pool need and a host does not have.
///
/// A host has so many files, networks and processor models that only what somebody would miss is worth a word
/// in its report. Each list is sorted, so that the same gaps are the same bytes.
public struct HostGaps: Codable, Hashable, Sendable {
    /// Files and devices that hold disks.
    public var storages: [String] = []
    /// Bridges and networks.
    public var networks: [String] = []
    /// Processor models.
    public var cpuModels: [String] = []

    /// No gap.
    public init() {}
}

/// What the VMs of a record need of their hosts, all together.
struct PoolNeeds: Hashable {
    private(set) var storages: Set<String> = []
    private(set) var networks: Set<String> = []
    private(set) var cpuModels: Set<String> = []

    init() {}

    init(_ record: PoolRecord) {
        for needs in record.vms.compactMap(\.needs) {
            storages.formUnion(needs.storages)
            networks.formUnion(needs.networks)
            if let model = needs.cpuModel { cpuModels.insert(model) }
        }
    }

    /// What a host with this `offer` does not have; `missing` are the storages that were looked for in vain.
    func gaps(_ capabilities: HostCapabilities, missing: Set<String>) -> HostGaps {
        var gaps = HostGaps()
        gaps.storages = missing.sorted()
        if let has = capabilities.networks { gaps.networks = networks.subtracting(has).sorted() }
        if let has = capabilities.cpuModels { gaps.cpuModels = cpuModels.subtracting(has).sorted() }
        return gaps
    }
}
