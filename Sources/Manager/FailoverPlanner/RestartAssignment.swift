package import PoolModel

/// Places VMs that have no host, so that the pool still tolerates further failures.
///
/// It tries to place all VMs: first by their preferences, then greedily, then by search. If they do not all
/// fit, the lowest restart order goes first. A preference never leaves a VM unplaced, and never reduces the
/// failures tolerated.
package struct RestartAssignment: Sendable {
    /// The host of each VM that got one, by its name.
    package private(set) var hosts: [String: HostIndex] = [:]
    /// The VMs that got no host, in the order in which they were tried.
    package private(set) var unplaced: [String] = []
    /// Whether every VM got a host and the pool then tolerates the requested failures.
    package private(set) var keepsTolerance = false

    /// Places the VMs of `load` that have no host, aiming to tolerate `failures` more failures.
    package init(_ load: PoolLoad, failures: Int, budget: Int = 1_000_000) {
        // Leave out VMs that fit nowhere, so that the search can still place the others.
        let hopeless = Set(load.homeless.filter { load.openHosts(for: $0).isEmpty }.map { load.vms[$0].name })
        let rest = hopeless.isEmpty ? load : load.without(hopeless)
        guard let (placed, kept) = Self.placeAll(rest, failures: failures, budget: budget) else {
            copyPlaces(Self.byOrder(load), of: load)
            return
        }
        keepsTolerance = kept == failures && hopeless.isEmpty
        copyPlaces(placed, of: rest)
        unplaced = load.inRestartOrder.map { load.vms[$0].name }.filter(hopeless.contains)
    }

    private mutating func copyPlaces(_ placed: PoolLoad, of load: PoolLoad) {
        for vm in load.inRestartOrder {
            hosts[load.vms[vm].name] = placed.homes[vm]
            if placed.homes[vm] == nil { unplaced.append(load.vms[vm].name) }
        }
    }

    /// A placement of all VMs, and the most of `failures` that it is known to tolerate.
    private static func placeAll(_ load: PoolLoad, failures: Int, budget: Int) -> (PoolLoad, Int)? {
        let homeless = load.homeless
        let choosy = homeless.filter { !load.vms[$0].penalties.isEmpty }
        // If the preferred hosts reduce the tolerance, the other preferences alone may still work.
        let packings = [
            pack(load, choosy + homeless), choosy.isEmpty ? nil : pack(load, homeless, heedsPenalties: false),
        ]
        let soft = packings.compactMap(\.self).filter(\.homeless.isEmpty)
        for wanted in (0...min(failures, load.alive.count)).reversed() {
            if let packed = soft.first(where: { ToleranceQuestion($0, budget: budget).holds(wanted) }) {
                return (packed, wanted)
            }
            var search = ToleranceSearch(budget: budget, mayFail: load.alive)
            if case .holds = search.verdict(load, failures: wanted), let placed = search.placed {
                return (placed, wanted)
            }
        }
        return nil
    }

    private static func byOrder(_ load: PoolLoad) -> PoolLoad { pack(load, load.inRestartOrder) }

    /// Gives each VM in turn the host that it likes best, if one is open.
    private static func pack(_ load: PoolLoad, _ sequence: [Int], heedsPenalties: Bool = true) -> PoolLoad {
        var placed = load
        for vm in sequence where placed.homes[vm] == nil {
            if let host = placed.bestHost(for: vm, heedsPenalties: heedsPenalties) {
                placed.place(vm, on: host)
            }
        }
        return placed
    }
}

extension PoolLoad {
    /// The VMs without a host, by restart group and then largest first.
    fileprivate var inRestartOrder: [Int] {
        func rank(_ vm: Int) -> PlannerRank { PlannerRank(isBestEffort: false, order: vms[vm].order) }
        return homeless.sorted { rank($0) < rank($1) }
    }
}
