import ManagerAPI
import PoolModel

/// A rule that keeps VMs together or apart, as the search sees it.
package struct Bond: Hashable, Sendable {
    var kind: PlacementRule.Kind
    var isRequired: Bool
    /// Indices into `PoolLoad.vms`.
    var members: [Int]
    /// The hosts of the rule's other VMs, which are not restarted and so are lost with their hosts.
    var anchors: [HostIndex] = []
    /// How much each member takes of a limited resource, if they may share a host that has enough of it.
    var amounts: [Int: Int]?
    /// By row, how much of that resource the anchors leave.
    var capacity: [Int] = []
}

/// The bonds of a `PoolLoad`.
package struct Bonds: Hashable, Sendable {
    private(set) var all: [Bond] = []
    /// By row: the hosts of that host's rack.
    private(set) var racks: [HostSet] = []
    /// By VM: the indices of its required bonds, and of its preferred ones.
    private var byVM: [Indices] = []

    private struct Indices: Hashable {
        var required: [Int] = []
        var preferred: [Int] = []
    }

    /// No bonds.
    package init() {}

    /// No VM may be in two required bonds of the kind `together`.
    init(_ all: [Bond], racks: [HostSet], vmCount: Int) {
        guard !all.isEmpty else { return }
        (self.all, self.racks, byVM) = (all, racks, Array(repeating: Indices(), count: vmCount))
        for (index, bond) in all.enumerated() {
            for vm in bond.members {
                if bond.isRequired {
                    byVM[vm].required.append(index)
                } else {
                    byVM[vm].preferred.append(index)
                }
            }
        }
    }

    func binds(_ vm: Int) -> Bool { !byVM.isEmpty && !byVM[vm].required.isEmpty }

    func required(of vm: Int) -> [Bond] { byVM.isEmpty ? [] : byVM[vm].required.map { all[$0] } }

    func preferred(of vm: Int) -> [Bond] { byVM.isEmpty ? [] : byVM[vm].preferred.map { all[$0] } }

    /// The hosts that count as one place with `host`.
    func domain(of host: HostIndex, in bond: Bond) -> HostSet {
        bond.kind == .racksApart ? racks[host.row] : HostSet(host)
    }

    /// The VM and all that must share its host.
    func colocatedVMs(of vm: Int) -> [Int] {
        guard binds(vm) else { return [vm] }
        return byVM[vm].required.first { all[$0].kind == .together }.map { all[$0].members } ?? [vm]
    }

    /// The bonds of a load that has only the VMs with these indices.
    func keeping(_ vms: [Int]) -> Bonds {
        let places = Dictionary(uniqueKeysWithValues: zip(vms, 0...))
        let left = all.map { bond in
            var bond = bond
            bond.members = bond.members.compactMap { places[$0] }
            bond.amounts = bond.amounts?.reduce(into: [:]) { all, own in
                places[own.key].map { all[$0] = own.value }
            }
            return bond
        }
        return Bonds(left, racks: racks, vmCount: vms.count)
    }
}

extension PoolLoad {
    /// The hosts of the bond's VMs, once for each VM.
    func places(in bond: Bond) -> [HostIndex] {
        bond.members.compactMap { homes[$0] } + bond.anchors.filter { !failed.contains($0) }
    }

    /// The VMs that are placed in one step with a VM that has no host.
    func group(of vm: Int) -> [Int] { bonds.colocatedVMs(of: vm).filter { homes[$0] == nil } }

    /// The hosts that can take a VM without a host now, together with its group.
    func openHosts(for vm: Int) -> HostSet {
        var (hosts, size) = (alive.intersection(vms[vm].allowed), vms[vm].size)
        if bonds.binds(vm) {
            let group = group(of: vm)
            size = group.reduce(0) { $0 + vms[$1].size }
            for member in group {
                hosts = hosts.intersection(vms[member].allowed)
                for bond in bonds.required(of: member) {
                    if let amounts = bond.amounts {
                        let needed = group.reduce(0) { $0 + (amounts[$1] ?? 0) }
                        var room = bond.capacity
                        for (other, amount) in amounts { homes[other].map { room[$0.row] -= amount } }
                        for host in hosts where room[host.row] < needed { hosts.remove(host) }
                        continue
                    }
                    let taken = places(in: bond).reduce(HostSet()) {
                        $0.union(bonds.domain(of: $1, in: bond))
                    }
                    if bond.kind == .together {
                        if !taken.isEmpty { hosts = hosts.intersection(taken) }
                    } else {
                        let isTorn = group.count > 1 && group.count(where: bond.members.contains) > 1
                        hosts = isTorn ? HostSet() : hosts.subtracting(taken)
                    }
                }
            }
        }
        for host in hosts where free[host.row] < size { hosts.remove(host) }
        return hosts
    }

    /// The open host that the VM's group likes best, and among equals the emptiest; nil if none is open.
    func bestHost(for vm: Int, heedsPenalties: Bool = true) -> HostIndex? {
        let open = openHosts(for: vm)
        var costs = [Int](repeating: 0, count: free.count)
        for member in group(of: vm) {
            for (row, penalty) in vms[member].penalties.enumerated() where heedsPenalties && row < costs.count
            {
                costs[row] += penalty
            }
            for bond in bonds.preferred(of: member) {
                let places = places(in: bond)
                let waiting = bond.members.filter { homes[$0] == nil }.reduce(0) { $0 + vms[$1].size }
                for host in open {
                    let near = places.count(where: bonds.domain(of: host, in: bond).contains)
                    let away = places.count - near + (places.isEmpty && free[host.row] < waiting ? 1 : 0)
                    costs[host.row] += PlacementRules.breachPenalty * (bond.kind == .together ? away : near)
                }
            }
        }
        return open.min { (costs[$0.row], free[$1.row], $0) < (costs[$1.row], free[$0.row], $1) }
    }
}
