import FailoverPlanner
import ManagerAPI
import PoolModel

extension RecordTransaction {
    /// Which host takes which of the VMs that are to be started or moved, and why the others find none.
    func plan(_ needs: [PlannerVM]) -> RestartPlan {
        guard !needs.isEmpty else { return RestartPlan() }
        var planner = FailoverPlanner(hosts: plannerHosts())
        planner.rules = fitness.rules
        planner.failures = record.failuresToTolerateNow ?? 0
        let inService = planner.hosts.filter(\.isInService).map(\.index.row)
        let asked = Set(needs.map(\.name))
        for vm in record.vms {
            let isRuled = fitness.rules.names(vm.name)
            if isRuled { planner.places[vm.name] = places(of: vm.name) }
            // Skip a migrating VM of a rule; `places` already counts it on both of its hosts.
            guard planner.failures > 0, vm.spec.priority == .restart, !asked.contains(vm.name),
                let host = vm.startOrders.first?.host, inService.contains(host),
                !isRuled || vm.startOrders.count == 1
            else { continue }
            // Skip a VM that no other host can run: it is lost with its host under any plan.
            let allowed = HostSet(rows: inService.filter { fitness.obstacle(vm, on: $0) == nil })
            guard allowed.count > 1 else { continue }
            planner.protected.append(
                LoadedVM(name: vm.name, size: vm.spec.memoryMiB, home: HostIndex(host), allowed: allowed)
            )
        }
        return planner.plan(needs)
    }

    /// What a VM needs of a host, with the hosts that cannot take it at the moment.
    func need(of vm: VMEntry, preferred: Int? = nil, barred own: [Int: String] = [:]) -> PlannerVM {
        // A check can be wrong. If the checks rule out every target, the start is tried anyway.
        let triesAnyway =
            vm.needsStart && !input.isForecast
            && !input.liveset.hosts.indices.contains {
                targetObstacle($0) == nil && obstacle(to: vm, on: $0) == nil
            }
        var need = PlannerVM(
            name: vm.name,
            memoryMiB: vm.spec.memoryMiB,
            rank: vm.rank,
            preferred: preferred.map { HostIndex($0) }
        )
        for host in input.liveset.hosts.indices {
            let verdict = triesAnyway ? fitness.refusal(of: vm, on: host) : fitness.obstacle(vm, on: host)
            need.barred[HostIndex(host)] = targetObstacle(host) ?? verdict ?? own[host]
            // Avoid a host with a dead uplink, unless the operator has named it.
            if fitness.deadUplink(of: vm, on: host) != nil, preferred != host || vm.homeHost != host {
                need.avoided.insert(HostIndex(host))
            }
        }
        return need
    }

    /// What a running VM needs of a host to migrate there; `target` is the only host that it may go to.
    func migrationNeed(of vm: VMEntry, to target: Int? = nil, barred: [Int: String] = [:]) -> PlannerVM {
        var barred = barred
        for host in input.liveset.hosts.indices {
            let isOther = target != nil && host != target
            barred[host] =
                isOther
                ? "was not asked for"
                : barred[host] ?? fitness.arrivalWarning(vm, on: host) ?? lackOfMemory(for: vm, on: host)
        }
        if let source = vm.startOrders.first?.host { barred[source] = "is the host that it leaves" }
        // A resync only delays a migration, so the plan is made without such a disk.
        var planned = vm
        for status in fitness.mirrors(of: vm) where status.state == .resyncing {
            planned.needs?.storages.removeAll { $0 == status.mirror.path }
            for row in input.liveset.rows where !status.mirror.hosts.contains(name(row)) {
                barred[row] = status.obstacle(on: name(row))
            }
        }
        var need = need(of: planned, barred: barred)
        // Rank the VM as protected if its group has a protected VM, so that the group is placed together.
        if placedMates(of: vm).contains(where: { $0.spec.priority == .restart }) {
            need.rank.isBestEffort = false
        }
        return need
    }

    /// Says that the kernel of `host` has less memory than a migration needs; a restart is tried anyway.
    func lackOfMemory(for vm: VMEntry, on host: Int) -> String? {
        // Leave out VMs with huge pages, which are counted separately.
        func size(_ vm: VMEntry) -> Int { vm.needs?.counted?.isEmpty == false ? 0 : vm.needs?.memoryMiB ?? 0 }
        guard let available = input.reports[host]?.facts?.availableMiB, size(vm) > 0 else { return nil }
        let coming = arrivals.filter { $0.host == host && $0.vm != vm.name }.compactMap { record.vm($0.vm) }
        let left = max(0, available - coming.map(size).reduce(0, +))
        return size(vm) > left
            ? "has only \(left) MiB that are really free, and the VM needs \(size(vm))" : nil
    }

    /// Why a running VM cannot leave its host, according to the operator or the driver; nil if it can.
    func migrationBlocker(of vm: VMEntry) -> String? {
        vm.agileObstacle ?? vm.diskMoveObstacle ?? evidence.guest(of: vm)?.migrationBlocker
    }
}
