import PoolModel

/// Decides which host takes which VM: the one with the most free memory, the largest VM first.
///
/// This rule ("biggest fit decreasing") packs well and keeps the load even. The planner first tries all VMs
/// together. If one does not fit, it places them rank by rank, so that a best-effort VM never displaces a
/// protected one. Ties are broken by VM name and host row. It never moves or stops a running VM.
package enum FailoverPlanner {
    /// A plan for `vms` on `hosts`.
    package static func plan(_ vms: [PlannerVM], on hosts: [PlannerHost]) -> RestartPlan {
        let together = pack([vms], on: hosts)
        guard !together.unplaced.isEmpty else { return together }
        return pack(byRank(vms), on: hosts)
    }

    /// The VMs in groups of equal rank, the first rank first.
    static func byRank(_ vms: [PlannerVM]) -> [[PlannerVM]] {
        Dictionary(grouping: vms, by: \.rank).sorted { $0.key < $1.key }.map(\.value)
    }

    private static func pack(_ groups: [[PlannerVM]], on hosts: [PlannerHost]) -> RestartPlan {
        var left = hosts
        var plan = RestartPlan()
        for group in groups {
            for vm in group.sorted(by: isLarger) {
                guard let place = bestPlace(for: vm, among: left) else {
                    plan.unplaced.append(unplaced(vm, among: left))
                    continue
                }
                left[place].freeMiB -= vm.memoryMiB
                plan.placements[vm.name] = left[place].index
            }
        }
        return plan
    }

    private static func isLarger(_ left: PlannerVM, _ right: PlannerVM) -> Bool {
        left.memoryMiB == right.memoryMiB ? left.name < right.name : left.memoryMiB > right.memoryMiB
    }

    private static func bestPlace(for vm: PlannerVM, among hosts: [PlannerHost]) -> Int? {
        let fitting = hosts.indices.filter {
            hosts[$0].freeMiB >= vm.memoryMiB && vm.barred[hosts[$0].index] == nil
        }
        for preferred in [vm.preferred, vm.affinity].compactMap(\.self) {
            if let place = fitting.first(where: { hosts[$0].index == preferred }) { return place }
        }
        return fitting.min { left, right in
            hosts[left].freeMiB == hosts[right].freeMiB
                ? hosts[left].index < hosts[right].index : hosts[left].freeMiB > hosts[right].freeMiB
        }
    }

    private static func unplaced(_ vm: PlannerVM, among hosts: [PlannerHost]) -> UnplacedVM {
        let refusals = hosts.map { host in
            if let reason = vm.barred[host.index] {
                return HostRefusal.barred(host: host.name, reason: reason)
            }
            return HostRefusal.notEnoughMemory(host: host.name, freeMiB: host.freeMiB)
        }
        return UnplacedVM(name: vm.name, memoryMiB: vm.memoryMiB, refusals: refusals)
    }
}
