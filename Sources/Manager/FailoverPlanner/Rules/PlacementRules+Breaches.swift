package import ManagerAPI
package import PoolModel

/// Which rules the running VMs break, and which rules nothing could follow.
extension PlacementRules {
    /// `usable` are the hosts that take VMs; only they make a host of lower priority a breach.
    package func broken(usable: HostSet, _ place: (String) -> HostIndex?) -> [BrokenRule] {
        rules.filter { weight(ofBreach: $0, usable: usable, place) > 0 }.map { rule in
            let placed = rule.vms.compactMap { vm in place(vm).map { (vm: vm, host: $0) } }
            let culprits = placed.filter { own in
                switch rule.kind {
                case .together: true
                case .hosts: steps(from: own.host, rule, usable) > 0
                case .apart, .racksApart:
                    placed.count { domain(of: own.host, in: rule).contains($0.host) } > 1
                }
            }
            let list =
                culprits.prefix(6).map { "\($0.vm) on \(hosts[$0.host.row])" }.joined(separator: ", ")
                + (culprits.count > 6 ? " and \(culprits.count - 6) more" : "")
            guard rule.isClaim != true else {
                return BrokenRule(name: rule.name, text: "VMs of one host need \(rule.name): \(list)")
            }
            let aim =
                switch rule.kind {
                case .together: "on one host"
                case .apart: "on different hosts"
                case .racksApart: "in different racks"
                case .hosts: "on \(rule.hostDescription)"
                }
            let verb = rule.isRequired ? "requires" : "prefers"
            return BrokenRule(
                name: rule.name,
                text: "the rule '\(rule.name)' \(verb) its VMs \(aim), but has \(list)"
            )
        }
    }

    /// How far the VMs are from following the rule; 0 if they do.
    ///
    /// A preference for more VMs apart than there are hosts is followed if they are spread evenly.
    func weight(ofBreach rule: PlacementRule, usable: HostSet, _ place: (String) -> HostIndex?) -> Int {
        let places = rule.vms.compactMap(place)
        guard rule.kind != .hosts else { return places.reduce(0) { $0 + steps(from: $1, rule, usable) } }
        if rule.amounts != nil {
            return Set(places).reduce(0) { sum, host in
                sum + (rule.excess(of: rule.vms.filter { place($0) == host }, on: hosts[host.row]) ?? 0)
            }
        }
        let near = places.map { places.count(where: domain(of: $0, in: rule).contains) }
        guard rule.separates else { return places.count - (near.max() ?? 0) }
        let pairs = (near.reduce(0, +) - places.count) / 2
        guard pairs > 0, !rule.isRequired else { return pairs }
        let count = max(1, Set(present.map { domain(of: $0, in: rule) }).count)
        let (each, rest) = places.count.quotientAndRemainder(dividingBy: count)
        return pairs - count * each * (each - 1) / 2 - rest * each
    }

    private var present: HostSet { HostSet(rows: hosts.indices.filter { !hosts[$0].isEmpty }) }

    /// How many of the rule's priorities are better than the priority of `host`.
    private func steps(from host: HostIndex, _ rule: PlacementRule, _ usable: HostSet) -> Int {
        let own = rule.hosts?[hosts[host.row]]
        let better = (rule.hosts ?? [:]).filter { name, priority in
            priority > own ?? .min
                && hosts.firstIndex(of: name).map { usable.contains(HostIndex($0)) } == true
        }
        return Set(better.values).count + (own == nil ? 1 : 0)
    }

    /// Why no placement follows all rules, however much memory the hosts have; nil if one may.
    package var contradiction: RuleContradiction? {
        let groups = PlacementRules.groups(rules)
        func names(_ found: [PlacementRule]) -> [String] {
            Set(found.map { $0.isClaim == true ? $0.name : "'\($0.name)'" }).sorted()
        }
        func joining(_ vm: String) -> [PlacementRule] {
            (groups[vm] ?? []).flatMap(rules(of:)).filter { $0.kind == .together }
        }
        for rule in rules where rule.separates && rule.amounts == nil {
            for vm in rule.vms {
                guard let colocated = groups[vm]?.first(where: { $0 != vm && rule.vms.contains($0) }) else {
                    continue
                }
                return .togetherAndApart(
                    vms: [vm, colocated],
                    together: names(joining(vm)),
                    apart: names([rule])
                )
            }
        }
        for vm in rules.filter({ $0.kind == .hosts }).flatMap(\.vms) {
            let lists = (groups[vm] ?? [vm]).flatMap(rules(of:)).filter { $0.kind == .hosts }
            guard !hosts.contains(where: { host in lists.allSatisfy { $0.hosts?[host] != nil } }) else {
                continue
            }
            return .noHost(vm: vm, rules: names(lists + joining(vm)))
        }
        return shortage()
    }

    /// Searches for a placement of each set of VMs that required rules tie to each other.
    private func shortage() -> RuleContradiction? {
        let required = rules.filter { $0.isRequired && $0.isClaim != true }
        let own = PlacementRules(required, hosts: hosts, racks: rackNames)
        let tied = PlacementRules.groups(required.map { PlacementRule($0.name, .together, vms: $0.vms) })
        for names in Set(tied.values).sorted(by: { $0[0] < $1[0] }) {
            let vms = names.map { name in
                let allowed = hosts.indices.filter { own.obstacle(to: name, on: $0) == nil }
                return LoadedVM(name: name, size: 0, home: nil, allowed: HostSet(rows: allowed))
            }
            let concerned = required.filter { $0.vms.contains(where: names.contains) }
            let load = PoolLoad(
                alive: present,
                free: hosts.map { _ in 0 },
                vms: vms,
                bonds: own.bonds(among: vms) { _ in [] }
            )
            var search = ToleranceSearch(budget: 100_000, mayFail: present)
            let racks = Set(rackNames.compactMap(\.self)).count
            let isCrowded = concerned.contains {
                $0.separates && $0.vms.count > ($0.kind == .apart ? present.count : racks)
            }
            guard isCrowded || search.verdict(load, failures: 0) == .breaks else { continue }
            return .tooFewHosts(
                vms: Array(names.prefix(8)),
                rules: concerned.map { "'\($0.name)'" },
                hosts: present.count,
                racks: concerned.contains { $0.kind == .racksApart } ? racks : nil
            )
        }
        return nil
    }
}

/// Why no placement can follow all rules; the operator's rules are named in quotation marks.
package enum RuleContradiction: Explained {
    case togetherAndApart(vms: [String], together: [String], apart: [String])
    case noHost(vm: String, rules: [String])
    case tooFewHosts(vms: [String], rules: [String], hosts: Int, racks: Int?)

    package var entry: (code: String, message: String) {
        func list(_ items: [String]) -> String { items.joined(separator: ", ") }
        return switch self {
        case .togetherAndApart(let vms, let together, let apart):
            (
                "together-and-apart",
                "\(list(together)) would keep \(vms.joined(separator: " and ")) together, and \(list(apart)) apart"
            )
        case .noHost(let vm, let rules): ("no-host", "no host suits \(vm) under all of \(list(rules))")
        case .tooFewHosts(let vms, let rules, let hosts, let racks):
            (
                "too-few-hosts",
                "\(list(vms)) cannot all run under \(list(rules)) on the pool's \(hosts) hosts"
                    + (racks.map { " in \($0) racks ('holdfast host set HOST rack=NAME')" } ?? "")
            )
        }
    }
}
