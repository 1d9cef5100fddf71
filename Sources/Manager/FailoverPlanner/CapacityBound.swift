import PoolModel

/// Decides from memory totals, without placing VMs, that a plan certainly breaks or certainly holds.
///
/// Each bound is a balance of the VMs' demand against the hosts' capacity. In the worst case, the hosts with
/// the largest sum of capacity and load fail. Storage or networks can restrict a VM to a set of hosts, called
/// its reach. Each reach has its own balances.
enum CapacityBound {
    /// The maximum number of reaches to examine.
    private static let mostReaches = 64
    /// The approximate number of VM sizes for which a balance is computed.
    private static let mostSizes = 16

    /// Finds at most `failures` of `targets` whose loss leaves too little room; nil if none is certain to.
    ///
    /// A VM must end up within its reach, on a host with enough room. For every size, the VMs of at least
    /// that size must therefore fit on the hosts that have at least that much room.
    static func breaking(_ load: PoolLoad, failures: Int, among targets: HostSet) -> HostSet? {
        for reach in reaches(load) {
            let kept = load.kinds.largestFirst.filter { load.reach(of: $0).isSubset(of: reach) }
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
                memory.bear(on: reach) { load.room(on: $0) >= size ? load.room(on: $0) : 0 }
                counts.bear(on: reach) { load.room(on: $0) / size }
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
    static func surelyHolds(_ load: PoolLoad, failures: Int, among targets: HostSet) -> Bool {
        guard load.kinds.reaches.count <= mostReaches else { return false }
        return load.kinds.reaches.indices.allSatisfy { findsAlways($0, load, failures, targets) }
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
        var (largest, largestRival) = (1, 1)
        for vm in load.vms.indices {
            let isOwn = load.kinds.reachOf[vm] == number
            guard isOwn || !load.reach(of: vm).intersection(reach).isEmpty else { continue }
            // A VM without a size still needs a host.
            let size = max(1, load.vms[vm].size)
            if isOwn { largest = max(largest, size) }
            largestRival = max(largestRival, size)
            counts.add(1, on: load.homes[vm])
            memory.add(size, on: load.homes[vm])
        }
        memory.bear(on: reach) { max(0, load.room(on: $0) - largest + 1) }
        if memory.worst(failures, of: targets).missing <= 0 { return true }
        counts.bear(on: reach) { load.room(on: $0) / largestRival }
        return counts.worst(failures, of: targets).missing <= 0
    }

    /// A lower bound on the memory that unplaced VMs lack within their reach; zero if the total is enough.
    static func missing(_ load: PoolLoad) -> Int {
        let homeless = load.homeless
        return reaches(load).reduce(0) { most, reach in
            var missing = 0
            for vm in homeless where load.reach(of: vm).isSubset(of: reach) {
                missing += load.vms[vm].size
            }
            for host in reach { missing -= load.room(on: host) }
            return max(most, missing)
        }
    }

    /// The set of all live hosts, followed by the distinct reaches.
    private static func reaches(_ load: PoolLoad) -> [HostSet] {
        var sets = [load.alive]
        for reach in load.kinds.reaches.prefix(mostReaches) {
            let left = reach.intersection(load.alive)
            if !sets.contains(left) { sets.append(left) }
        }
        return sets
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
