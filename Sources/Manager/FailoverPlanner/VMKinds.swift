import ManagerAPI
import PoolModel

/// Groups equivalent VMs and hosts, so that a search can skip symmetric cases.
struct VMKinds: Hashable, Sendable {
    /// The VM indices, largest first; VMs of one kind are adjacent.
    let largestFirst: [Int]
    /// The kind of each VM: VMs of one kind have the same size, and can run on the same hosts.
    let kinds: [Int]
    /// The sets of hosts on which VMs can run, each once.
    let reaches: [HostSet]
    /// For each VM, the index of its set in `reaches`.
    let reachOf: [Int]
    /// By row, the first of the hosts on which the same VMs can run.
    let twins: [HostIndex]
    /// The VMs that have a required bond; each is a kind of its own.
    let bound: [Int]
    /// For the first `reaches`: the VMs that can run only there, largest first.
    let confined: [[Int]]

    init(_ vms: [LoadedVM], on hosts: HostSet, rowCount: Int, bonds: Bonds) {
        var (reaches, numbers) = ([HostSet](), [HostSet: Int]())
        var reachOf: [Int] = []
        for vm in vms {
            let reach = vm.allowed.intersection(hosts)
            if numbers[reach] == nil {
                numbers[reach] = reaches.count
                reaches.append(reach)
            }
            reachOf.append(numbers[reach] ?? 0)
        }
        let sorted = vms.indices.sorted { one, two in
            if vms[one].size != vms[two].size { return vms[one].size > vms[two].size }
            return reachOf[one] == reachOf[two] ? one < two : reachOf[one] < reachOf[two]
        }
        var kinds = Array(repeating: 0, count: vms.count)
        for (one, next) in zip(sorted, sorted.dropFirst()) {
            let isAlike =
                vms[one].size == vms[next].size && reachOf[one] == reachOf[next] && !bonds.binds(one)
                && !bonds.binds(next)
            kinds[next] = kinds[one] + (isAlike ? 0 : 1)
        }
        var groups = [hosts]
        let required = bonds.all.filter(\.isRequired)
        let racks = required.contains { $0.kind == .racksApart } ? Set(bonds.racks) : []
        let stocks = required.flatMap { bond in
            Set(bond.capacity).map { room in
                HostSet(rows: bond.capacity.indices.filter { bond.capacity[$0] == room })
            }
        }
        for reach in reaches + racks + stocks + Set(required.flatMap(\.anchors)).map(HostSet.init) {
            groups = groups.flatMap { [$0.intersection(reach), $0.subtracting(reach)] }
                .filter { !$0.isEmpty }
        }
        var twins = Array(repeating: HostIndex(0), count: rowCount)
        for group in groups {
            for host in group { twins[host.row] = group.first ?? host }
        }
        (self.reaches, self.reachOf, self.kinds, self.twins) = (reaches, reachOf, kinds, twins)
        largestFirst = sorted
        bound = vms.indices.filter(bonds.binds)
        confined = reaches.prefix(CapacityBound.mostReaches).map { reach in
            sorted.filter { reaches[reachOf[$0]].isSubset(of: reach) }
        }
    }
}
