package import PoolModel

/// Places VMs that have no host, so that the pool still tolerates further failures.
///
/// It tries to place all VMs: first by soft goals, then greedily, then by search. If they do not all fit, the
/// lowest restart order goes first. The soft goals are the VM's preferred host, anti-affinity and even load.
/// They never leave a VM unplaced or reduce the failures tolerated.
package struct RestartAssignment: Sendable {
    /// The host of each VM that got one, by its name.
    package private(set) var hosts: [String: HostIndex] = [:]
    /// The VMs that got none, in the order in which they were tried.
    package private(set) var unplaced: [String] = []
    /// Whether every VM got a host and the pool then tolerates the requested failures.
    package private(set) var keepsTolerance = false

    /// Places the VMs of `load` that have no host, aiming to tolerate `failures` more failures.
    ///
    /// `groups` (anti-affinity), `orders` (restart order) and `preferences` (hosts) are indexed like
    /// `load.vms`. `preferences` may be empty.
    package init(
        _ load: PoolLoad,
        failures: Int,
        groups: [String?],
        orders: [Int],
        preferences: [HostIndex?] = [],
        budget: Int = 1_000_000
    ) {
        precondition(groups.count == load.vms.count, "each VM has its group, or none")
        precondition(orders.count == load.vms.count, "each VM has its order")
        precondition(
            preferences.isEmpty || preferences.count == load.vms.count,
            "each VM has its preferred host, or none"
        )
        let noPreferences = [HostIndex?](repeating: nil, count: load.vms.count)
        let preferences = preferences.isEmpty ? noPreferences : preferences
        // If the preferred hosts reduce the tolerance, anti-affinity alone may still work.
        let packings = preferences == noPreferences ? [preferences] : [preferences, noPreferences]
        let soft = packings.compactMap { Self.softly(load, groups, $0) }
        for wanted in failures > 0 ? [failures, 0] : [0] {
            if let packed = soft.first(where: { ToleranceQuestion($0, budget: budget).holds(wanted) }) {
                take(packed, of: load, keeps: wanted == failures)
                return
            }
            var search = ToleranceSearch(budget: budget, mayFail: load.alive)
            if case .holds = search.verdict(load, failures: wanted), let placed = search.placed {
                take(placed, of: load, keeps: wanted == failures)
                return
            }
        }
        takeWhatFits(load, orders, preferences)
    }

    private mutating func take(_ placed: PoolLoad, of load: PoolLoad, keeps: Bool) {
        keepsTolerance = keeps
        for vm in load.homeless { hosts[load.vms[vm].name] = placed.homes[vm] }
    }

    private mutating func takeWhatFits(_ load: PoolLoad, _ orders: [Int], _ preferences: [HostIndex?]) {
        var left = load
        let rank = { (place: Int) in PlannerRank(isBestEffort: false, order: orders[place]) }
        let sequence = load.homeless.enumerated().sorted { one, two in
            let (first, second) = (rank(one.element), rank(two.element))
            return first < second || (!(second < first) && one.offset < two.offset)
        }
        for (_, vm) in sequence {
            let fitting = left.alive.filter { left.fits(vm, on: $0) }
            let preferred = fitting.first { $0 == preferences[vm] }
            guard let best = preferred ?? fitting.max(by: { left.free[$0.row] < left.free[$1.row] }) else {
                unplaced.append(load.vms[vm].name)
                continue
            }
            left.place(vm, on: best)
            hosts[load.vms[vm].name] = best
        }
    }

    /// Places VMs by the soft goals; nil if one fits nowhere.
    ///
    /// VMs with a preferred host go first, and large VMs before small ones. A VM goes to its preferred host
    /// if it fits. Otherwise it goes to the host with the fewest VMs of its group, then with the most room.
    private static func softly(_ load: PoolLoad, _ groups: [String?], _ preferences: [HostIndex?])
        -> PoolLoad?
    {
        var placed = load
        let homeless = load.homeless
        for vm in homeless.filter({ preferences[$0] != nil }) + homeless.filter({ preferences[$0] == nil }) {
            if let preferred = preferences[vm], placed.fits(vm, on: preferred) {
                placed.place(vm, on: preferred)
                continue
            }
            var mates = [Int](repeating: 0, count: placed.free.count)
            for (home, group) in zip(placed.homes, groups) where group != nil && group == groups[vm] {
                if let home { mates[home.row] += 1 }
            }
            let fitting = placed.alive.filter { placed.fits(vm, on: $0) }
            let best = fitting.min { left, right in
                let (near, far) = (mates[left.row], mates[right.row])
                return near == far ? placed.free[left.row] > placed.free[right.row] : near < far
            }
            guard let best else { return nil }
            placed.place(vm, on: best)
        }
        return placed
    }
}
