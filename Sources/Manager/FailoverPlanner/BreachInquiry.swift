import PoolModel

/// Explains a known breach: which hosts cause it, which VMs have no place, and what would help.
///
/// All its searches share one budget. If that runs out, the witness stays larger and no remedy is named.
struct BreachInquiry {
    private let load: PoolLoad
    private let failures: Int
    private var budget: Int

    init(_ load: PoolLoad, failures: Int, budget: Int) {
        self.load = load
        self.failures = failures
        self.budget = budget
    }

    mutating func breach() -> Breach {
        let witness = witness()
        let shortage = shortage(without: witness)
        return Breach(
            failures: failures,
            isProven: true,
            witness: Array(witness),
            vms: shortage.vms,
            isByRule: shortage.isByRule,
            missing: shortage.missing,
            remedies: remedies(shortage.missing)
        )
    }

    /// Searches with a fraction of the remaining budget, so that some is always left.
    private mutating func verdict(
        _ load: PoolLoad,
        _ failures: Int,
        mayFail: HostSet? = nil
    ) -> ToleranceVerdict {
        let share = budget / 16
        var search = ToleranceSearch(budget: share, mayFail: mayFail ?? load.alive)
        let verdict = search.verdict(load, failures: failures)
        budget -= share - max(0, search.budget)
        return verdict
    }

    // MARK: the witness

    /// The smallest set of hosts found whose failures break the plan.
    private mutating func witness() -> HostSet {
        guard failures > 0 else { return HostSet() }
        guard failures <= load.alive.count else { return load.alive }
        let worst = CapacityBound.breaking(load, failures: failures, among: load.alive)
        return reduced(worst ?? breaksAtOnce() ?? load.alive)
    }

    /// Finds `failures` hosts whose simultaneous loss breaks the plan; tries a limited number of sets.
    private mutating func breaksAtOnce() -> HostSet? {
        var tries = 2000
        return set(of: failures, from: Array(load.alive), chosen: HostSet(), tries: &tries)
    }

    private mutating func set(
        of count: Int,
        from hosts: [HostIndex],
        chosen: HostSet,
        tries: inout Int
    ) -> HostSet? {
        if count == 0 {
            tries -= 1
            return verdict(load.without(chosen), 0) == .breaks ? chosen : nil
        }
        for (place, host) in hosts.enumerated() where tries > 0 && hosts.count - place >= count {
            let rest = Array(hosts[(place + 1)...])
            let next = chosen.union(HostSet(host))
            if let found = set(of: count - 1, from: rest, chosen: next, tries: &tries) { return found }
        }
        return nil
    }

    /// Drops the hosts that are not needed to break the plan.
    private mutating func reduced(_ hosts: HostSet) -> HostSet {
        var kept = hosts
        for host in hosts where verdict(load, failures, mayFail: kept.without(host)) == .breaks {
            kept.remove(host)
        }
        return kept
    }

    // MARK: what has no place

    /// The VMs that do not fit if the witness hosts fail together; empty if only a sequence breaks the plan.
    private mutating func shortage(without hosts: HostSet) -> (vms: [String], missing: Int, isByRule: Bool) {
        var after = load.without(hosts)
        guard hosts.count <= failures, verdict(after, 0) == .breaks else { return ([], 0, false) }
        let missing = CapacityBound.missing(after)
        var left: [String] = []
        // The largest are placed first: what is left over is what an operator would have to find room for.
        for vm in after.homeless where after.homes[vm] == nil {
            if let best = after.bestHost(for: vm) {
                after.place(vm, on: best)
            } else {
                left.append(after.vms[vm].name)
            }
        }
        let lawless = PoolLoad(alive: load.alive, free: load.free, vms: load.vms).without(hosts)
        return (left, missing, !load.kinds.bound.isEmpty && verdict(lawless, 0) == .holds)
    }

    // MARK: remedies

    private mutating func remedies(_ missing: Int) -> [Remedy] {
        var found: [Remedy] = []
        let bySize = load.vms.sorted { $0.size == $1.size ? $0.name < $1.name : $0.size < $1.size }
        for vm in bySize.filter({ $0.size >= missing }).prefix(24)
        where verdict(load.without([vm.name]), failures) == .holds {
            found.append(.unprotect(vm: vm.name, size: vm.size))
            break
        }
        if let memory = leastMemory() { found.append(memory) }
        return found
    }

    /// The smallest memory upgrade of one host that fixes the plan; nil if none does.
    private mutating func leastMemory() -> Remedy? {
        let most =
            load.vms.reduce(0) { $0 + $1.size }
            + load.alive.reduce(0) { $0 + max(0, -load.free[$1.row]) }
        var best: (memory: Int, host: HostIndex)?
        for host in load.alive.prefix(8) {
            var (low, high) = (0, best?.memory ?? most)
            guard verdict(load.adding(high, to: host), failures) == .holds else { continue }
            while high - low > max(1, most / 256) {
                let middle = (low + high) / 2
                if verdict(load.adding(middle, to: host), failures) == .holds {
                    high = middle
                } else {
                    low = middle
                }
            }
            if high < best?.memory ?? .max { best = (high, host) }
        }
        return best.map { .addMemory($0.memory, host: $0.host) }
    }
}
