import FailoverPlanner
import ManagerAPI
import PoolModel

extension PoolRecord {
    /// The operator's rules, plus a rule for each thing that several VMs need and a host has only once.
    var placementRules: [PlacementRule] {
        var claimants: [String: [String]] = [:]
        for vm in vms where vm.needs?.claims != nil || vm.spec.devices != nil {
            for claim in Set((vm.needs?.claims ?? []) + vm.spec.deviceNames.map { "the device \($0)" }) {
                claimants[claim, default: []].append(vm.name)
            }
        }
        return (settings.rules ?? [])
            + claimants.filter { $0.value.count > 1 }.sorted { $0.key < $1.key }.map { claim, names in
                var rule = PlacementRule(claim, .apart, vms: names, isRequired: true)
                rule.isClaim = true
                return rule
            }
    }

    /// Renames a VM in the rules, or takes it out of them; a rule without VMs is removed.
    mutating func replaceInRules(_ name: String, by newName: String?) {
        guard var rules = settings.rules else { return }
        for index in rules.indices {
            rules[index].vms = rules[index].vms.compactMap { $0 == name ? newName : $0 }
        }
        rules.removeAll(where: \.vms.isEmpty)
        settings.rules = rules.isEmpty ? nil : rules
    }

    func prefersHosts(_ name: String) -> Bool {
        settings.rules?.contains { $0.kind == .hosts && $0.vms.contains(name) } == true
    }
}
