import PoolModel

/// Whether a pool tolerates n more host failures, of any hosts in any order.
enum ToleranceVerdict: Sendable {
    /// The VMs can be placed after every failure.
    case holds
    /// After some failure the VMs cannot be placed.
    case breaks
    /// Neither was found within the bound of the search.
    case unknown
}

/// Searches a game of n turns: a host fails, and its VMs are placed on other hosts for good.
///
/// The pool holds if every failure has a placement after which it still holds. The search is exact: it covers
/// all placements, skips symmetric ones and caches results. Cheap checks come first: memory balances (a
/// certain yes or no) and two greedy packings (a certain yes). When the budget runs out, the verdict is
/// `unknown`.
struct ToleranceSearch {
    /// The remaining work; one unit is about 16 inspections of a VM or host.
    private(set) var budget: Int
    /// Hosts that may fail; the others are spared, which is how a witness is checked.
    private let mayFail: HostSet
    private var known: [Situation: ToleranceVerdict] = [:]
    /// The placement that was found to hold, if any.
    private(set) var placed: PoolLoad?

    /// Results are cached only for pools with at most this many VMs.
    private static let memoLimit = 48
    /// The fixed cost of a step.
    private static let stepCost = 8

    init(budget: Int, mayFail: HostSet) {
        self.budget = budget
        self.mayFail = mayFail
    }

    /// Whether the pool holds `failures` more failures; its homeless VMs are placed first.
    mutating func verdict(_ load: PoolLoad, failures: Int) -> ToleranceVerdict {
        placed = nil
        return answer(load, failures: failures, isFirst: true)
    }

    /// Whether the pool survives every next failure; all VMs must have a host.
    private mutating func withstands(_ load: PoolLoad, failures: Int) -> ToleranceVerdict {
        guard failures > 0 else { return .holds }
        if load.vms.isEmpty { return failures <= load.alive.count ? .holds : .breaks }
        let targets = load.alive.intersection(mayFail)
        guard failures <= targets.count else {
            // If some hosts are spared, only the targets can fail.
            return load.alive.isSubset(of: mayFail) ? .breaks : withstands(load, failures: targets.count)
        }
        let situation = load.vms.count <= Self.memoLimit ? Situation(load, failures) : nil
        if let situation, let verdict = known[situation] { return verdict }
        let verdict = look(load, failures, targets)
        if let situation, verdict != .unknown { known[situation] = verdict }
        return verdict
    }

    private mutating func look(_ load: PoolLoad, _ failures: Int, _ targets: HostSet) -> ToleranceVerdict {
        if surelyBreaks(load, failures) { return .breaks }
        if CapacityBound.surelyHolds(load, failures: failures, among: targets, budget: &budget) {
            return .holds
        }
        for host in targets.sorted(by: { load.load(of: $0) > load.load(of: $1) }) {
            guard budget > 0 else { return .unknown }
            var after = load
            after.fail(host)
            let verdict = answer(after, failures: failures - 1)
            guard case .holds = verdict else { return verdict }
        }
        return .holds
    }

    /// Whether the homeless VMs can be placed so that the pool withstands `failures` more.
    private mutating func answer(
        _ load: PoolLoad,
        failures: Int,
        isFirst: Bool = false
    ) -> ToleranceVerdict {
        let homeless = load.homeless
        guard !homeless.isEmpty else {
            if isFirst { placed = load }
            return withstands(load, failures: failures)
        }
        for policy in PackingPolicy.allCases {
            budget -= Self.stepCost + (load.vms.count + homeless.count * load.alive.count) / 16
            guard let packed = policy.pack(load, homeless) else { continue }
            if case .holds = withstands(packed, failures: failures) {
                if isFirst { placed = packed }
                return .holds
            }
        }
        if surelyBreaks(load, failures) { return .breaks }
        var testFailover = load
        let verdict = search(&testFailover, homeless[...], after: nil, failures: failures)
        if isFirst, case .holds = verdict { placed = testFailover }
        return verdict
    }

    private mutating func surelyBreaks(_ load: PoolLoad, _ failures: Int) -> Bool {
        budget -= load.kinds.confined.reduce(Self.stepCost + load.vms.count / 4) {
            $0 + Self.stepCost + $1.count / 4
        }
        let targets = load.alive.intersection(mayFail)
        return CapacityBound.breaking(load, failures: failures, among: targets) != nil
    }

    /// Tries every placement of the VMs that are left; equal VMs go to rows in rising order.
    private mutating func search(
        _ load: inout PoolLoad,
        _ left: ArraySlice<Int>,
        after former: (vm: Int, host: HostIndex)?,
        failures: Int
    ) -> ToleranceVerdict {
        guard let vm = left.first else { return withstands(load, failures: failures) }
        guard load.homes[vm] == nil else {
            return search(&load, left.dropFirst(), after: nil, failures: failures)
        }
        let group = load.group(of: vm)
        var verdict = ToleranceVerdict.breaks
        var tried: [HostIndex] = []
        for host in load.openHosts(for: vm) {
            guard budget > 0 else { return .unknown }
            if let former, host < former.host, load.isAlike(former.vm, vm) { continue }
            if tried.contains(where: { isAlike($0, host, load, failures) }) { continue }
            tried.append(host)
            budget -= Self.stepCost
            load.place(vm, on: host)
            let next = search(&load, left.dropFirst(), after: (vm, host), failures: failures)
            // Keep the successful placement, so that the caller can read it.
            if case .holds = next { return .holds }
            for member in group { load.lift(member) }
            if case .unknown = next { verdict = .unknown }
        }
        return verdict
    }

    /// Whether two hosts are interchangeable for the rest of the search.
    private mutating func isAlike(
        _ one: HostIndex,
        _ other: HostIndex,
        _ load: PoolLoad,
        _ failures: Int
    ) -> Bool {
        guard load.areTwins(one, other) else { return false }
        // Without further failures no VM moves again, so the VMs on a host do not matter.
        guard failures > 0 else { return true }
        budget -= load.vms.count / 8
        return mayFail.contains(one) == mayFail.contains(other) && load.holdAlike(one, other)
    }
}

/// Two greedy packings, which settle most cases quickly.
private enum PackingPolicy: CaseIterable {
    /// Onto the host with the most room: keeps the load even.
    case emptiest
    /// Onto the host with the least room that suffices: keeps large holes.
    case fullest

    func pack(_ load: PoolLoad, _ homeless: [Int]) -> PoolLoad? {
        var packed = load
        for vm in load.restrictedFirst(homeless) where packed.homes[vm] == nil {
            var best: HostIndex?
            for host in packed.openHosts(for: vm) {
                guard let chosen = best else {
                    best = host
                    continue
                }
                let isEmptier = packed.free[host.row] > packed.free[chosen.row]
                if self == .emptiest ? isEmptier : packed.free[host.row] < packed.free[chosen.row] {
                    best = host
                }
            }
            guard let best else { return nil }
            packed.place(vm, on: best)
        }
        return packed
    }
}

/// A cache key: the live hosts, the host of each VM and the remaining failures.
private struct Situation: Hashable {
    private let alive: UInt64
    private let homes: [UInt8]
    private let failures: Int

    init(_ load: PoolLoad, _ failures: Int) {
        alive = load.alive.bits
        homes = load.homes.map { $0?.rawValue ?? .max }
        self.failures = failures
    }
}
