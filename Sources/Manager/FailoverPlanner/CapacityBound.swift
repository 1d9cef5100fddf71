import ManagerAPI
import PoolModel

/// Decides from memory totals, without placing VMs, that a plan certainly breaks or certainly holds.
///
/// Each bound is a balance of the VMs' demand against the hosts' capacity. In the worst case, the hosts with
/// the largest sum of capacity and load fail. Storage or networks can restrict a VM to a set of hosts, called
/// its reach. Each reach has its own balances.
enum CapacityBound {
    /// The maximum number of reaches to examine.
    static let mostReaches = 64
    /// The approximate number of VM sizes for which a balance is computed.
    private static let mostSizes = 16

    /// Finds at most `failures` of `targets` whose loss leaves too little room; nil if none is certain to.
    ///
    /// A VM must end up within its reach, on a host with enough room. For every size, the VMs of at least
    /// that size must therefore fit on the hosts that have at least that much room.
    static func breaking(_ load: PoolLoad, failures: Int, among targets: HostSet) -> HostSet? {
        for (reach, kept) in reaches(load) {
            var (counts, memory) = (Balance(load), Balance(load))
            var next = 0
            for (place, vm) in kept.enumerated() {
                let size = load.vms[vm].size
                counts.add(1, on: load.homes[vm])
                memory.add(size, on: load.homes[vm])
                let isLast = place + 1 == kept.count
                let isEndOfSize = isLast || load.vms[kept[place + 1]].size < size
                guard size > 0, isLast || (isEndOfSize && place >= next) else { continue }
                next = place + kept.count / mostSizes
                memory.bear(on: reach) { load.freeMemory(on: $0) >= size ? load.freeMemory(on: $0) : 0 }
                counts.bear(on: reach) { load.freeMemory(on: $0) / size }
                for balance in [memory, counts] {
                    let worst = balance.worst(failures, of: targets)
                    if worst.missing > 0 { return worst.hosts }
                }
            }
        }
        return nil
    }

    /// Whether every VM finds a host after each of `failures` failures, wherever the others were put.
    ///
    /// A VM finds no host only if VMs from failed hosts have filled its whole reach. That cannot happen if
    /// those VMs are too few or too small.
    static func surelyHolds(_ load: PoolLoad, failures: Int, among targets: HostSet, budget: inout Int)
        -> Bool
    {
        guard load.kinds.reaches.count <= mostReaches, load.bonds.all.allSatisfy({ movesAsOne($0, load) })
        else { return false }
        return load.kinds.reaches.indices.allSatisfy { number in
            // Charge the budget from the second reach on; the caller has paid for the first.
            if number > 0 { budget -= load.vms.count / 8 }
            return findsAlways(number, load, failures, targets)
        }
    }

    /// Whether VMs that must run together are always lost together, and then have the same choice.
    private static func movesAsOne(_ bond: Bond, _ load: PoolLoad) -> Bool {
        guard bond.isRequired, bond.kind == .together else { return true }
        let isTorn = bond.members.contains {
            load.bonds.required(of: $0).contains { other in
                other.kind != .together && other.members.count(where: bond.members.contains) > 1
            }
        }
        return !isTorn && Set(load.places(in: bond)).count <= 1
            && Set(bond.members.map { load.kinds.reachOf[$0] }).count <= 1
    }

    /// The memory of a VM's group, and the most hosts that other VMs can close to the group.
    private static func demand(of vm: Int, _ load: PoolLoad) -> (size: Int, closed: Int) {
        guard load.bonds.binds(vm) else { return (load.vms[vm].size, 0) }
        let colocatedVMs = load.bonds.colocatedVMs(of: vm)
        let closed = colocatedVMs.flatMap(load.bonds.required).filter { $0.kind != .together }.reduce(0) {
            sum,
            bond in
            let width = bond.kind == .racksApart ? load.bonds.racks.map(\.count).max() ?? 1 : 1
            guard let amounts = bond.amounts else {
                return sum + width * (bond.members.count + bond.anchors.count - 1)
            }
            // To close a host, the others must take so much of its room that too little is left.
            var (others, closed) = (amounts.values.reduce(0, +) - (amounts[vm] ?? 0), 0)
            let own = colocatedVMs.reduce(0) { $0 + (amounts[$1] ?? 0) }
            for room in load.alive.map({ bond.capacity[$0.row] }).sorted() where room - own < others {
                (others, closed) = (others - max(0, room - own + 1), closed + 1)
            }
            return sum + closed
        }
        return (colocatedVMs.reduce(0) { $0 + load.vms[$1].size }, closed)
    }

    /// Checks `surelyHolds` for the VMs of one reach.
    private static func findsAlways(
        _ number: Int,
        _ load: PoolLoad,
        _ failures: Int,
        _ targets: HostSet
    ) -> Bool {
        let reach = load.kinds.reaches[number].intersection(load.alive)
        var (counts, memory) = (Balance(load), Balance(load))
        var (largest, largestRival, closed) = (1, 1, 0)
        for vm in load.vms.indices {
            let isOwn = load.kinds.reachOf[vm] == number
            guard isOwn || !load.reach(of: vm).intersection(reach).isEmpty else { continue }
            // A VM without a size still needs a host.
            let size = max(1, load.vms[vm].size)
            if isOwn {
                let demand = demand(of: vm, load)
                (largest, closed) = (max(largest, demand.size), max(closed, demand.closed))
            }
            largestRival = max(largestRival, largest, size)
            counts.add(1, on: load.homes[vm])
            memory.add(size, on: load.homes[vm])
        }
        memory.bear(on: reach) { max(0, load.freeMemory(on: $0) - largest + 1) }
        if memory.worst(failures, of: targets).missing + memory.strongest(closed) <= 0 { return true }
        counts.bear(on: reach) { load.freeMemory(on: $0) / largestRival }
        return counts.worst(failures, of: targets).missing + counts.strongest(closed) <= 0
    }

    /// A lower bound on the memory that unplaced VMs lack within their reach; zero if the total is enough.
    static func missing(_ load: PoolLoad) -> Int {
        let homeless = load.homeless
        return reaches(load).map(\.hosts).reduce(0) { most, reach in
            var missing = 0
            for vm in homeless where load.reach(of: vm).isSubset(of: reach) {
                missing += load.vms[vm].size
            }
            for host in reach { missing -= load.freeMemory(on: host) }
            return max(most, missing)
        }
    }

    /// The set of all live hosts, followed by the narrower reaches; each with the VMs that cannot leave it.
    private static func reaches(_ load: PoolLoad) -> [(hosts: HostSet, vms: [Int])] {
        [(load.alive, load.kinds.largestFirst)]
            + zip(load.kinds.reaches, load.kinds.confined).map { ($0.intersection(load.alive), $1) }.filter {
                $0.0 != load.alive
            }
    }
}

/// The demand of VMs (weight) and the capacity of hosts (strength).
private struct Balance {
    /// The demand of the VMs on each host, by row.
    private var weights: [Int]
    /// The capacity of each host, by row.
    private var strengths: [Int]
    /// The demand of the VMs without a host.
    private var homeless = 0
    /// The total capacity.
    private var strength = 0

    init(_ load: PoolLoad) {
        weights = Array(repeating: 0, count: load.free.count)
        strengths = weights
    }

    mutating func add(_ weight: Int, on host: HostIndex?) {
        if let host { weights[host.row] += weight } else { homeless += weight }
    }

    /// Sets the capacity of each of `hosts`; other hosts have none.
    mutating func bear(on hosts: HostSet, _ strength: (HostIndex) -> Int) {
        self.strength = 0
        for host in hosts {
            strengths[host.row] = strength(host)
            self.strength += strengths[host.row]
        }
    }

    /// The capacity of the `count` strongest hosts.
    func strongest(_ count: Int) -> Int { count == 0 ? 0 : strengths.sorted().suffix(count).reduce(0, +) }

    /// Finds at most `failures` of `targets` whose loss causes the largest shortfall.
    ///
    /// `missing` is zero or less if the capacity suffices.
    func worst(_ failures: Int, of targets: HostSet) -> (hosts: HostSet, missing: Int) {
        var (hosts, left) = (HostSet(), targets)
        var missing = homeless - strength
        for _ in 0..<failures {
            var (next, cost) = (HostIndex?.none, 0)
            for host in left where weights[host.row] + strengths[host.row] > cost {
                (next, cost) = (host, weights[host.row] + strengths[host.row])
            }
            guard let next else { break }
            left.remove(next)
            hosts.insert(next)
            missing += cost
        }
        return (hosts, missing)
    }
}
