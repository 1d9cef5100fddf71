import PoolModel

/// What memory alone says, without placing a VM: that a pool surely breaks, or surely holds.
///
/// Each is a balance of what VMs weigh and what hosts bear. Whoever fails hosts takes those whose loss
/// costs the most: what they bear, and what weighs on them. Where storages or networks keep VMs to some
/// of the hosts, each such set of hosts, a reach, has balances of its own.
enum CapacityBound {
    /// So many reaches at most are looked at.
    private static let mostReaches = 64
    /// At about so many sizes a balance is drawn up.
    private static let mostSizes = 16

    /// Hosts, at most `failures` of `targets`, without which the others cannot hold the VMs wherever
    /// they are put; nil when that is not sure of any.
    ///
    /// VMs that are kept to a reach must lie in it in the end, and none lies where there is less room
    /// than it takes. So for any size: those of at least that size must find enough hosts that have room for
    /// it.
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
    /// One that finds none meets hosts with less room left than it takes. What filled them are VMs of
    /// failed hosts that can run there too. Where all of these together are too few, or too small, it cannot
    /// happen.
    static func surelyHolds(_ load: PoolLoad, failures: Int, among targets: HostSet) -> Bool {
        guard load.kinds.reaches.count <= mostReaches else { return false }
        return load.kinds.reaches.indices.allSatisfy { findsAlways($0, load, failures, targets) }
    }

    /// Whether that is so for the VMs of one reach.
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

    /// How much memory the VMs without a host lack at least, on the hosts that could run them; zero when
    /// there is enough in total.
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

    /// All hosts, and the sets of hosts that VMs are kept to.
    private static func reaches(_ load: PoolLoad) -> [HostSet] {
        var sets = [load.alive]
        for reach in load.kinds.reaches.prefix(mostReaches) {
            let left = reach.intersection(load.alive)
            if !sets.contains(left) { sets.append(left) }
        }
        return sets
    }
}

/// What weighs on hosts, and what they bear.
private struct Balance {
    /// By row, what the VMs there weigh.
    private var weights: [Int]
    /// By row, what the host bears.
    private var strengths: [Int]
    /// What the VMs without a host weigh.
    private var homeless = 0
    /// What all hosts bear.
    private var strength = 0

    init(_ load: PoolLoad) {
        weights = Array(repeating: 0, count: load.free.count)
        strengths = weights
    }

    mutating func add(_ weight: Int, on host: HostIndex?) {
        if let host { weights[host.row] += weight } else { homeless += weight }
    }

    /// Says what each host of a set bears; the others bear nothing.
    mutating func bear(on hosts: HostSet, _ strength: (HostIndex) -> Int) {
        self.strength = 0
        for host in hosts {
            strengths[host.row] = strength(host)
            self.strength += strengths[host.row]
        }
    }

    /// The hosts, at most `failures` of `targets`, whose loss leaves the most weight that nobody bears, and
    /// how much that is; zero or less when all is borne.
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
