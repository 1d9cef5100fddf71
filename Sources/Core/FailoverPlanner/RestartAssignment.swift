package import PoolModel

/// Where VMs without a host are to go, so that the pool can still take more failures afterwards.
///
/// All of them where that is possible at all: softly, then by greed, then by search. Where it is not, the
/// ones of the lowest order get the room. Soft goals, which never cost a VM its place nor the pool a
/// failure: the host that a VM wishes for, few VMs of one anti-affinity group on a host, even load.
package struct RestartAssignment: Sendable {
    /// The host of each VM that got one, by its name.
    package private(set) var hosts: [String: HostIndex] = [:]
    /// The VMs that got none, in the order in which they were tried.
    package private(set) var unplaced: [String] = []
    /// Whether every VM got a host and the pool takes the wanted failures with them there.
    package private(set) var keepsTolerance = false

    /// Places the homeless VMs of `load`, wishing that it then takes `failures` more.
    ///
    /// `groups` are the anti-affinity groups, `orders` the restart orders and `wishes` the hosts that
    /// VMs should go to, by place in `load.machines`; no wishes at all may be left out.
    package init(
        _ load: PoolLoad,
        failures: Int,
        groups: [String?],
        orders: [Int],
        wishes: [HostIndex?] = [],
        budget: Int = 1_000_000
    ) {
        precondition(groups.count == load.vms.count, "each VM has its group, or none")
        precondition(orders.count == load.vms.count, "each VM has its order")
        precondition(
            wishes.isEmpty || wishes.count == load.vms.count,
            "each VM has its wish, or none"
        )
        let noWishes = [HostIndex?](repeating: nil, count: load.vms.count)
        let wishes = wishes.isEmpty ? noWishes : wishes
        // Where the wishes cost a failure the groups may still be kept apart.
        let packings = wishes == noWishes ? [wishes] : [wishes, noWishes]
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
        takeWhatFits(load, orders, wishes)
    }

    private mutating func take(_ placed: PoolLoad, of load: PoolLoad, keeps: Bool) {
        keepsTolerance = keeps
        for vm in load.homeless { hosts[load.vms[vm].name] = placed.homes[vm] }
    }

    private mutating func takeWhatFits(_ load: PoolLoad, _ orders: [Int], _ wishes: [HostIndex?]) {
        var left = load
        let rank = { (place: Int) in PlannerRank(isBestEffort: false, order: orders[place]) }
        let sequence = load.homeless.enumerated().sorted { one, two in
            let (first, second) = (rank(one.element), rank(two.element))
            return first < second || (!(second < first) && one.offset < two.offset)
        }
        for (_, vm) in sequence {
            let fitting = left.alive.filter { left.fits(vm, on: $0) }
            let wish = fitting.first { $0 == wishes[vm] }
            guard let best = wish ?? fitting.max(by: { left.free[$0.row] < left.free[$1.row] }) else {
                unplaced.append(load.vms[vm].name)
                continue
            }
            left.place(vm, on: best)
            hosts[load.vms[vm].name] = best
        }
    }

    /// Those with a wish first, each group largest first: where it wishes to go, else to the host with the
    /// fewest of its group, then the most room; nil when one fits nowhere.
    private static func softly(_ load: PoolLoad, _ groups: [String?], _ wishes: [HostIndex?]) -> PoolLoad? {
        var placed = load
        let homeless = load.homeless
        for vm in homeless.filter({ wishes[$0] != nil }) + homeless.filter({ wishes[$0] == nil }) {
            if let wish = wishes[vm], placed.fits(vm, on: wish) {
                placed.place(vm, on: wish)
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
