import AdminProtocol
import HypervisorAPI

/// What the VMs of a record need of their hosts, all together.
struct PoolNeeds: Hashable {
    private(set) var storages: Set<String> = []
    private(set) var networks: Set<String> = []
    private(set) var cpuModels: Set<String> = []

    init() {}

    init(_ record: PoolRecord) {
        for vm in record.vms {
            guard let needs = vm.needs else { continue }
            // Hosts probe these paths again and again, so VMs that are off are left out.
            if vm.isWantedOn { storages.formUnion(needs.storages) }
            networks.formUnion(needs.networks)
            if let model = needs.cpuModel { cpuModels.insert(model) }
        }
    }

    /// What a host with these capabilities lacks; `missing` lists the storage paths that were not found.
    func gaps(_ capabilities: HostCapabilities, missing: Set<String>) -> HostGaps {
        var gaps = HostGaps()
        gaps.storages = missing.sorted()
        if let has = capabilities.networks { gaps.networks = networks.subtracting(has).sorted() }
        if let has = capabilities.cpuModels { gaps.cpuModels = cpuModels.subtracting(has).sorted() }
        return gaps
    }
}
