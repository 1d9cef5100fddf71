package import ManagerAPI
package import PoolModel

/// Which hosts of a saved pool a VM could run on, whatever memory they have.
package struct HostFilter {
    /// What one host offers; nil means unknown or everything, and never rules the host out.
    private struct Offer {
        var name: String
        var cpuCount: Int?
        var cpuModels: Set<String>?
        var storages: Set<String>?
        var networks: Set<String>?
    }
    private let offers: [Offer]
    let rules: PlacementRules
    /// The protected VMs that cannot leave their hosts, and must run together with others.
    private var anchors: Set<String> = []

    package init(_ pool: SavedPool) {
        rules = PlacementRules(pool.rules ?? [], hosts: pool.hosts.map(\.id), racks: pool.hosts.map(\.rack))
        offers = pool.hosts.map { host in
            Offer(
                name: host.id,
                cpuCount: host.cpuCount,
                cpuModels: host.cpuModels.map(Set.init),
                storages: host.storages.map(Set.init),
                networks: host.networks.map(Set.init)
            )
        }
        anchors = Set(
            pool.vms.filter {
                $0.isProtected && rules.group(of: $0.id).count > 1 && migrationBlocker(of: $0) != nil
            }.map(\.id)
        )
    }

    /// The hosts that could run the VM, ignoring memory.
    package func allowed(_ vm: SavedPool.VM) -> HostSet {
        var set = HostSet()
        for row in offers.indices where obstacle(vm, on: row) == nil { set.insert(HostIndex(row)) }
        return set
    }

    /// Why the VM cannot run on the host in this row, ignoring memory; nil if it can.
    package func obstacle(_ vm: SavedPool.VM, on row: Int) -> HostObstacle? {
        let offer = offers[row]
        if let has = offer.storages, let lacks = vm.storages.first(where: { !has.contains($0) }) {
            return .missingPath(path: lacks)
        }
        if let has = offer.networks, let lacks = vm.networks.first(where: { !has.contains($0) }) {
            return .missingNetwork(network: lacks)
        }
        if let has = offer.cpuCount, let needs = vm.cpuCount, needs > has {
            return .tooFewCPUs(count: has, needed: needs)
        }
        if let has = offer.cpuModels, let needs = vm.cpuModel, !has.contains(needs) {
            return .cpuModel(model: needs)
        }
        return vm.obstacles?[offer.name].map { .saved(message: $0) } ?? rules.obstacle(to: vm.id, on: row)
    }

    /// Why no second host could take a VM over; nil when one could, if it had the memory.
    package func migrationBlocker(of vm: SavedPool.VM) -> String? {
        guard vm.agile else {
            return vm.agileObstacle ?? "it is not agile (local disk, or a device passed through)"
        }
        guard offers.count > 1, allowed(vm).count < 2 else {
            let colocated = anchors.isEmpty ? nil : rules.group(of: vm.id).first(where: anchors.contains)
            return colocated.map { "it must run with \($0), which no other host can run" }
        }
        let obstacles = offers.indices.compactMap { row in
            obstacle(vm, on: row).map { "\(offers[row].name) \($0)" }
        }
        return obstacles.prefix(8).joined(separator: "; ")
    }
}
