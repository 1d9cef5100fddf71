import ManagerAPI
import PoolModel
import RuntimeFakes

@testable import FailoverPlanner

/// A small random pool: up to 5 hosts and 6 VMs, half of them with rules, and everything is tight.
func tightPool(_ random: inout SeededGenerator) -> PoolLoad {
    let hosts = 1 + random.below(5)
    let alive = HostSet(first: hosts)
    let free = (0..<hosts).map { _ in random.below(12) - (random.below(8) == 0 ? 3 : 0) }
    let isRestricted = random.below(3) == 0
    let vms = (0..<random.below(7)).map { number in
        LoadedVM(
            name: "vm\(number)",
            size: 1 + random.below(6),
            home: random.below(6) == 0 ? nil : HostIndex(random.below(hosts)),
            allowed: isRestricted ? HostSet(bits: UInt64(random.below(1 << hosts))) : alive
        )
    }
    guard vms.count > 1, random.below(2) == 0 else { return PoolLoad(alive: alive, free: free, vms: vms) }
    let names = (0..<hosts).map { "h\($0)" }
    let rules = (0...random.below(3)).map { number in
        // The last name stands for a VM that is not protected.
        let members = Set((0..<2 + random.below(2)).map { _ in "vm\(random.below(vms.count + 1))" })
        var rule = PlacementRule(
            "r\(number)",
            PlacementRule.Kind.allCases[random.below(3)],
            vms: members.sorted(),
            isRequired: random.below(6) > 0
        )
        // Some share a counted thing, such as huge pages.
        if rule.kind == .apart, rule.isRequired, random.below(2) == 0 {
            rule.amounts = Dictionary(uniqueKeysWithValues: rule.vms.map { ($0, 1 + random.below(3)) })
            rule.capacities = Dictionary(uniqueKeysWithValues: names.map { ($0, random.below(7)) })
        }
        return rule
    }
    let book = PlacementRules(rules, hosts: names, racks: names.map { _ in "rack\(random.below(3))" })
    let anchor = HostIndex(random.below(hosts))
    return PoolLoad(
        alive: alive,
        free: free.map { $0 * 2 },
        vms: vms,
        bonds: book.bonds(among: vms) { _ in [anchor] }
    )
}
