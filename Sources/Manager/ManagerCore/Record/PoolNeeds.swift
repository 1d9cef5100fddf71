import ManagerAPI

/// What the VMs of a record need of their hosts, all together.
struct PoolNeeds: Hashable {
    private(set) var storages: Set<String> = []
    /// The `storages` that are volumes, which each host may have in another place.
    private var volumes: Set<String> = []
    private(set) var networks: Set<String> = []
    private(set) var segments: Set<String> = []
    private(set) var cpuModels: Set<String> = []

    init() {}

    init(_ record: PoolRecord) {
        for vm in record.vms {
            guard let needs = vm.needs else { continue }
            // Hosts probe these paths again and again, so VMs that are off are left out.
            if vm.desired.isOn {
                storages.formUnion(needs.storages.filter { !vm.hookProvidesDisks || needs.disks?[$0] == nil })
            }
            networks.formUnion(needs.networks)
            segments.formUnion(needs.probedSegments)
            if let model = needs.cpuModel { cpuModels.insert(model) }
        }
        volumes = storages.filter { $0.hasPrefix(VolumePlace.prefix) }
    }

    /// Which of `storages` a host cannot use, if it has its volumes at `places`.
    ///
    /// A volume that the host has not found yet is missing, so that no guest is killed to be restarted there.
    func missing(places: [String: VolumePlace], probe: (Set<String>) -> MissingStorages) -> MissingStorages {
        guard !volumes.isEmpty else { return probe(storages) }
        let found = probe(storages.subtracting(volumes).union(volumes.compactMap { places[$0]?.target }))
        func named(_ targets: Set<String>) -> Set<String> {
            targets.isEmpty ? [] : storages.filter { targets.contains(places[$0]?.target ?? $0) }
        }
        var missing = MissingStorages()
        missing.all = named(found.all).union(volumes.filter { places[$0]?.isListed != true })
        missing.failing = named(found.failing)
        missing.hung = named(found.hung)
        for name in named(Set(found.stalled.keys)) {
            missing.stalled[name] = found.stalled[places[name]?.target ?? name]
        }
        return missing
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
