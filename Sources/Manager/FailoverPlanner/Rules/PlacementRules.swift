package import ManagerAPI
package import PoolModel

/// A pool's placement rules and racks, and what they say about one VM on one host.
///
/// `HostFitness` makes this immutable value from the pool record, and hands it to `FailoverPlanner`. It does
/// not know where VMs run; each question brings its `Places`.
///
/// A required rule forbids a host, and a preferred one only adds a penalty. VMs that required rules keep
/// together form one group, also through a chain of rules, and each VM is in one group at most.
package struct PlacementRules: Sendable {
    /// Where a VM runs or is about to, by its name; it has two hosts while it migrates.
    package typealias Places = (String) -> [HostIndex]

    package private(set) var rules: [PlacementRule] = []
    /// The hosts' names by row; a vacant row has an empty one.
    private(set) var hosts: [String] = []
    private(set) var rackNames: [String?] = []
    /// By row: the hosts of that host's rack; a host that names no rack is alone.
    private(set) var racks: [HostSet] = []
    private var byVM: [String: [Int]] = [:]
    /// By VM: all VMs that required rules keep together with it, itself included.
    private var groups: [String: [String]] = [:]

    /// What a broken preference adds to `LoadedVM.penalties`; a host's priority adds less.
    static let breachPenalty = 1000
    /// A host with worse standby checks is worse than all broken preferences.
    static let avoidancePenalty = 1_000_000_000

    /// No rules.
    package init() {}

    /// `racks` is indexed like `hosts`.
    package init(_ rules: [PlacementRule], hosts: [String], racks names: [String?]) {
        (self.rules, self.hosts, rackNames) = (rules, hosts, names)
        guard !rules.isEmpty else { return }
        precondition(names.count >= hosts.count, "each host has an entry for its rack")
        racks = hosts.indices.map { row in
            names[row] == nil
                ? HostSet(HostIndex(row)) : HostSet(rows: hosts.indices.filter { names[$0] == names[row] })
        }
        for (index, rule) in rules.enumerated() {
            for vm in rule.vms { byVM[vm, default: []].append(index) }
        }
        groups = PlacementRules.groups(rules.filter(\.isRequired))
    }

    /// Joins the rules of the kind `together` that share a VM.
    static func groups(_ rules: [PlacementRule]) -> [String: [String]] {
        var groups: [String: [String]] = [:]
        for rule in rules where rule.kind == .together {
            let joined = Set(rule.vms.flatMap { groups[$0] ?? [$0] }).sorted()
            for vm in joined { groups[vm] = joined }
        }
        return groups
    }

    package func rules(of vm: String) -> [PlacementRule] { byVM[vm]?.map { rules[$0] } ?? [] }

    package func names(_ vm: String) -> Bool { byVM[vm] != nil }

    /// The VM and all that must share its host.
    package func group(of vm: String) -> [String] { groups[vm] ?? [vm] }

    /// Why the VM may never run on the host; nil if it may.
    package func obstacle(to vm: String, on row: Int) -> HostObstacle? {
        guard names(vm) else { return nil }
        for colocated in group(of: vm) {
            for index in byVM[colocated] ?? [] where rules[index].isRequired {
                if rules[index].kind == .hosts, rules[index].hosts?[hosts[row]] == nil {
                    return .notInRule(rule: rules[index].name)
                }
                if rules[index].kind == .racksApart, rackNames[row] == nil {
                    return .noRack(rule: rules[index].name)
                }
            }
        }
        return nil
    }

    /// Why other VMs keep the VM from the host now; nil if none does.
    package func conflict(of vm: String, on host: HostIndex, onlyClaims: Bool = false, _ places: Places)
        -> HostObstacle?
    {
        for rule in rules(of: vm)
        where rule.isRequired && rule.separates && (rule.isClaim == true || !onlyClaims) {
            let domain = domain(of: host, in: rule)
            if rule.amounts != nil,
                rule.excess(
                    of: rule.vms.filter { $0 == vm || places($0).contains(host) },
                    on: hosts[host.row]
                ) == 0
            {
                continue
            }
            guard
                let other = rule.vms.first(where: { $0 != vm && places($0).contains(where: domain.contains) })
            else { continue }
            if rule.isClaim == true {
                return .resourceTaken(resource: rule.name, vm: other, isCounted: rule.amounts != nil)
            }
            return .keptApart(vm: other, rule: rule.name, isRack: !places(other).contains(host))
        }
        return nil
    }

    /// Why the VM's group keeps it from the host; nil if it does not.
    package func separation(of vm: String, on host: HostIndex, _ places: Places) -> HostObstacle? {
        let placed = group(of: vm).filter { $0 != vm && !places($0).isEmpty }
        guard let colocated = placed.first, !placed.contains(where: { places($0).contains(host) }) else {
            return nil
        }
        return .lacksColocatedVM(vm: colocated)
    }

    func domain(of host: HostIndex, in rule: PlacementRule) -> HostSet {
        rule.kind == .racksApart ? racks[host.row] : HostSet(host)
    }

    /// By row, how much the VM dislikes each host; empty if it has no preference.
    func penalties(of vm: String, avoiding avoided: HostSet, rowCount: Int) -> [Int] {
        let lists = rules(of: vm).compactMap(\.hosts)
        guard !lists.isEmpty || !avoided.isEmpty else { return [] }
        return (0..<rowCount).map { row in
            lists.reduce(avoided.contains(HostIndex(row)) ? PlacementRules.avoidancePenalty : 0) {
                sum,
                list in
                sum
                    + (list[hosts[row]].map { own in list.values.count { $0 > own } }
                        ?? PlacementRules.breachPenalty)
            }
        }
    }

    /// The bonds of a load with these VMs; `places` says where all others are.
    func bonds(among vms: [LoadedVM], _ places: Places) -> Bonds {
        guard !rules.isEmpty else { return Bonds() }
        let indices = Dictionary(zip(vms.map(\.name), 0...)) { first, _ in first }
        let joined = groups.filter { $0.key == $0.value.first }.sorted { $0.key < $1.key }.map {
            PlacementRule("", .together, vms: $0.value, isRequired: true)
        }
        let others = rules.filter { $0.separates || $0.kind == .together && !$0.isRequired }
        let bonds = (joined + others).compactMap { rule -> Bond? in
            let members = rule.vms.compactMap { indices[$0] }
            guard !members.isEmpty else { return nil }
            let others = rule.vms.filter { indices[$0] == nil }
            var bond = Bond(
                kind: rule.kind,
                isRequired: rule.isRequired,
                members: members,
                anchors: others.flatMap(places)
            )
            if let amounts = rule.amounts {
                bond.amounts = Dictionary(members.map { ($0, amounts[vms[$0].name] ?? 0) }) { $1 }
                bond.capacity = hosts.map { rule.capacities?[$0] ?? .max }
                for vm in others { for host in places(vm) { bond.capacity[host.row] -= amounts[vm] ?? 0 } }
            }
            return members.count + bond.anchors.count < 2 ? nil : bond
        }
        return Bonds(bonds, racks: racks, vmCount: vms.count)
    }
}

extension HostSet {
    package init(rows: some Sequence<Int>) {
        self.init()
        for row in rows { insert(HostIndex(row)) }
    }
}
