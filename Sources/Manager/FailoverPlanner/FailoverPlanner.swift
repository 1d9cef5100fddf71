import ManagerAPI
package import PoolModel

/// Decides which host takes which VM now.
///
/// Protected VMs are placed first, so that the pool still tolerates `failures` more. The others get what is
/// left. Without rules or scarcity, the largest VM goes to the host with the most free memory. Ties are
/// broken by VM name and host row. The planner never moves or stops a running VM.
package struct FailoverPlanner {
    package var hosts: [PlannerHost]
    package var rules = PlacementRules()
    /// The hosts that run each VM of a rule, or are about to.
    package var places: [String: [HostIndex]] = [:]
    package var failures = 0
    /// The running VMs that must survive `failures` more host failures.
    package var protected: [LoadedVM] = []

    /// How much the exact search may try while a restart waits for it.
    private static let budget = 200_000

    package init(hosts: [PlannerHost]) { self.hosts = hosts }

    /// Which host takes which VM, and why the others find none.
    ///
    /// A VM's first choice and better standby checks outrank the failures to tolerate.
    package func plan(_ vms: [PlannerVM]) -> RestartPlan {
        let vms = vms.sorted { $0.name < $1.name }.map { barringSources($0, among: vms) }
        var after = self
        var plan = RestartPlan()
        for vm in vms { after.places[vm.name] = nil }
        for isBestEffort in [false, true] {
            let stage = vms.filter { $0.rank.isBestEffort == isBestEffort }
            guard !stage.isEmpty else { continue }
            if isBestEffort { (after.failures, after.protected) = (0, []) }
            let placed = after.place(stage)
            for vm in stage {
                guard let host = placed[vm.name], let row = hosts.firstIndex(where: { $0.index == host })
                else {
                    continue
                }
                after.hosts[row].freeMiB -= vm.memoryMiB
                (after.places[vm.name], plan.placements[vm.name]) = ([host], host)
            }
            plan.unplaced += stage.filter { placed[$0.name] == nil }.sorted { $0.rank < $1.rank }.map {
                after.explain($0, among: stage, placed)
            }
        }
        return plan
    }

    /// Bars hosts where a rule conflicts with a VM that is only about to leave; its migration can fail.
    private func barringSources(_ vm: PlannerVM, among vms: [PlannerVM]) -> PlannerVM {
        guard rules.names(vm.name) else { return vm }
        var vm = vm
        let moving = Set(vms.map(\.name))
        for host in hosts where vm.barred[host.index] == nil {
            vm.barred[host.index] = rules.conflict(of: vm.name, on: host.index) {
                moving.contains($0) ? places[$0] ?? [] : []
            }
        }
        return vm
    }

    /// Gives up first choices, and then better standby checks, only if more VMs get a host that way.
    private func place(_ vms: [PlannerVM]) -> [String: HostIndex] {
        var best: [String: HostIndex] = [:]
        for avoids in vms.allSatisfy(\.avoided.isEmpty) ? [true] : [true, false] {
            for honours in vms.allSatisfy({ $0.preferred == nil }) ? [true] : [true, false] {
                let placed = place(vms, prefersChecked: avoids, honoursChoices: honours)
                if placed.count == vms.count { return placed }
                if placed.count > best.count { best = placed }
            }
        }
        return best
    }

    private func place(_ vms: [PlannerVM], prefersChecked: Bool, honoursChoices: Bool) -> [String: HostIndex]
    {
        var free = [Int](repeating: 0, count: (hosts.map(\.index.row).max() ?? -1) + 1)
        for host in hosts { free[host.index.row] = host.freeMiB }
        let alive = HostSet(rows: hosts.filter(\.isInService).map(\.index.row))
        let all =
            vms.map { vm in
                let open = HostSet(rows: alive.filter { vm.barred[$0] == nil }.map(\.row))
                let good = open.subtracting(vm.avoided)
                var loaded = LoadedVM(
                    name: vm.name,
                    size: vm.memoryMiB,
                    home: nil,
                    allowed: prefersChecked && !good.isEmpty ? good : open
                )
                loaded.order = vm.rank.order
                loaded.penalties = rules.penalties(of: vm.name, avoiding: vm.avoided, rowCount: free.count)
                return loaded
            } + protected
        var load = PoolLoad(
            alive: alive,
            free: free,
            vms: all,
            bonds: rules.bonds(among: all) { places[$0] ?? [] }
        )
        for (index, vm) in vms.enumerated() where honoursChoices && load.homes[index] == nil {
            guard let host = vm.preferred, load.openHosts(for: index).contains(host) else { continue }
            load.place(index, on: host)
        }
        // Skip the search if no host is open: a VM can wait for days, and is planned again in every turn.
        let hasChoice = load.homeless.contains { !load.openHosts(for: $0).isEmpty }
        var placed = hasChoice ? RestartAssignment(load, failures: failures, budget: Self.budget).hosts : [:]
        for (vm, home) in zip(vms, load.homes) where home != nil { placed[vm.name] = home }
        return placed
    }

    private func explain(_ vm: PlannerVM, among vms: [PlannerVM], _ placed: [String: HostIndex]) -> UnplacedVM
    {
        // Count the memory that later restart groups took as free; even that was too little for this VM.
        let later = vms.filter { vm.rank < $0.rank }
        let names = rules.group(of: vm.name)
        let colocatedVMs = vms.filter { $0.name != vm.name && names.contains($0.name) }
        func obstacle(_ vm: PlannerVM, _ host: HostIndex) -> HostObstacle? {
            vm.barred[host] ?? rules.conflict(of: vm.name, on: host) { places[$0] ?? [] }
        }
        let refusals = hosts.map { host -> WaitReason.Refusal in
            let ofColocated = colocatedVMs.lazy.compactMap { colocated in
                obstacle(colocated, host.index).map {
                    HostObstacle.refusesColocatedVM(vm: colocated.name, cause: $0)
                }
            }
            let reason =
                obstacle(vm, host.index) ?? rules.separation(of: vm.name, on: host.index) { places[$0] ?? [] }
                ?? ofColocated.first
            let free = later.filter { placed[$0.name] == host.index }.reduce(host.freeMiB) {
                $0 + $1.memoryMiB
            }
            return WaitReason.Refusal(host: host.name, reason ?? .memory(freeMiB: free))
        }
        var missing = UnplacedVM(
            name: vm.name,
            memoryMiB: colocatedVMs.reduce(vm.memoryMiB) { $0 + $1.memoryMiB },
            refusals: refusals
        )
        missing.colocatedVMs = colocatedVMs.map(\.name)
        return missing
    }
}
