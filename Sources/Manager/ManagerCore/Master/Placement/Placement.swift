import FailoverPlanner
import ManagerAPI
import PoolModel

/// How a start treats the hosts that have failed a check of the network or of the start.
enum FailedHosts {
    case barred
    /// They are open only if no other host can take the VM by itself.
    case lastResort
    /// They are open, for VMs that must run together.
    case rankedLast
}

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
    func need(
        of vm: VMEntry,
        preferred: Int? = nil,
        barred own: [Int: HostObstacle] = [:],
        failedHosts: FailedHosts = .lastResort
    ) -> PlannerVM {
        var need = PlannerVM(
            name: vm.name,
            memoryMiB: vm.spec.memoryMiB,
            rank: vm.rank,
            preferred: preferred.map { HostIndex($0) }
        )
        var failures: [Int: HostObstacle] = [:]
        var ranks: [Int: Int] = [:]
        for host in input.liveset.hosts.indices {
            let refusal = targetObstacle(host) ?? fitness.refusal(of: vm, on: host)
            if refusal == nil {
                // A migration goes ahead in spite of a failed probe, if no better host has the memory.
                let isMigration = !vm.needsStart && !input.isForecast
                failures[host] = isMigration ? fitness.warning(vm, on: host) : fitness.obstacle(vm, on: host)
                ranks[host] = rank(of: host, for: vm)
            }
            need.barred[HostIndex(host)] = refusal ?? own[host]
            if input.mutation.unknownCheckForbids, ranks[host] == 1 {
                need.barred[HostIndex(host)] = .firstChecks
            }
        }
        // A check can be wrong. If no host without a failure can take the VM, its start is tried anyway.
        let usable = ranks.filter { host, _ in
            unusedMiB(host) >= vm.spec.memoryMiB && (own[host] == nil || vm.health.failures < 2)
                && fitness.conflict(of: vm, on: host, places) == nil
        }
        let triesAnyway =
            vm.needsStart && !input.isForecast && !input.mutation.failedCheckForbids
            && failedHosts != .barred
            && (failedHosts == .rankedLast || usable.keys.allSatisfy { failures[$0] != nil })
        for (host, failure) in failures where !triesAnyway { need.barred[HostIndex(host)] = failure }
        let best = usable.filter { need.barred[HostIndex($0.key)] == nil }.values.min() ?? 0
        // Hosts with worse checks come last, unless the operator has named one.
        for (host, rank) in ranks where rank > best && (preferred != host || vm.desired.homeHost != host) {
            need.avoided.insert(HostIndex(host))
        }
        return need
    }

    /// 0 if the checks of `host` have passed, 1 if one is unknown, and 2 if one has failed.
    private func rank(of host: Int, for vm: VMEntry) -> Int {
        guard !input.mutation.checksNotRanked else { return 0 }
        let checks = fitness.checks(of: vm, on: host)
        switch checks.disks.and(checks.network).and(checks.start) {
        case .failed: return 2
        case _ where fitness.deadUplink(of: vm, on: host) != nil: return 2
        case .passed: return 0
        // A VM's first start comes before its first results. After a power cut, the host with the first
        // results must not get all VMs.
        case .unknown(.pending) where vm.release == nil && vm.needsStart || hasPoolJustBooted: return 0
        case .unknown: return 1
        }
    }

    private var hasPoolJustBooted: Bool {
        fitness.members.allSatisfy { fitness.standbys[$0]?.hasJustBooted != false }
    }

    /// The memory of `host` that its guests do not take; a quick upper bound of what the planner counts.
    private func unusedMiB(_ host: Int) -> Int {
        input.reports[host].map { $0.running.reduce($0.totalMiB) { $0 - $1.memoryMiB } } ?? 0
    }

    /// What a running VM needs of a host to migrate there; `target` is the only host that it may go to.
    func migrationNeed(of vm: VMEntry, to target: Int? = nil, barred: [Int: HostObstacle] = [:]) -> PlannerVM
    {
        var barred = barred
        for host in input.liveset.hosts.indices {
            let isOther = target != nil && host != target
            barred[host] =
                isOther
                ? .notRequested
                : barred[host] ?? fitness.arrivalWarning(vm, on: host) ?? lackOfMemory(for: vm, on: host)
        }
        if let source = vm.startOrders.first?.host { barred[source] = .source }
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
        if placedColocatedVMs(of: vm).contains(where: { $0.spec.priority == .restart }) {
            need.rank.isBestEffort = false
        }
        return need
    }

    /// Says that the kernel of `host` has less memory than a migration needs; a restart is tried anyway.
    func lackOfMemory(for vm: VMEntry, on host: Int) -> HostObstacle? {
        // Leave out VMs with huge pages, which are counted separately.
        func size(_ vm: VMEntry) -> Int { vm.needs?.counted?.isEmpty == false ? 0 : vm.needs?.memoryMiB ?? 0 }
        guard let available = input.reports[host]?.facts?.availableMiB, size(vm) > 0 else { return nil }
        let coming = arrivals.filter { $0.host == host && $0.vm != vm.name }.compactMap { record.vm($0.vm) }
        let left = max(0, available - coming.map(size).reduce(0, +))
        return size(vm) > left
            ? .availableMemory(freeMiB: left, neededMiB: size(vm)) : nil
    }

    /// Why a running VM cannot leave its host, according to the operator or the driver; nil if it can.
    func migrationBlocker(of vm: VMEntry) -> MigrationObstacle? {
        vm.agileObstacle ?? vm.diskMoveObstacle ?? evidence.guest(of: vm)?.migrationBlocker
    }
}
