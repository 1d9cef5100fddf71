import FailoverPlanner
import ManagerAPI
import PoolModel

/// Finds hosts for VMs that are to be started or moved.
///
/// The exact planner places protected VMs, so that the pool still tolerates the configured failures.
/// Best-effort and unprotected VMs get the remaining memory. In simple cases the quick planner decides alone.
/// A host that the operator names for a start outranks the failures to tolerate; a VM's affinity does not.
struct Placement {
    /// How much the exact search may try while a restart waits for it.
    private static let budget = 200_000

    let transaction: RecordTransaction
    private let hosts: [PlannerHost]

    init(_ transaction: RecordTransaction) {
        self.transaction = transaction
        hosts = transaction.plannerHosts()
    }

    /// Which host takes which VM, and why the others find none.
    func plan(_ needs: [PlannerVM]) -> RestartPlan {
        let quick = FailoverPlanner.plan(needs, on: hosts)
        let isTight = quick.unplaced.contains { missing in
            needs.contains { $0.name == missing.name && isProtected($0) }
        }
        let hasGroups = needs.contains { transaction.record.vm($0.name)?.spec.antiAffinityGroup != nil }
        guard isTight || hasGroups || failures > 0 else { return quick }
        let protected = needs.filter(isProtected)
        guard !protected.isEmpty else { return quick }
        var exact = places(for: protected, honoursRequests: true)
        if exact.count < protected.count {
            let free = places(for: protected, honoursRequests: false)
            if free.count > exact.count { exact = free }
        }
        var plan = fill(needs, exact)
        // Report the free memory as it was before VMs of later restart groups were placed.
        plan.unplaced = plan.unplaced.map { missing in
            quick.unplaced.first { $0.name == missing.name } ?? missing
        }
        return plan
    }

    private var failures: Int { transaction.record.failuresToTolerateNow ?? 0 }

    private func isProtected(_ need: PlannerVM) -> Bool { !need.rank.isBestEffort }

    /// Uses the quick planner for all VMs that the exact planner did not place.
    private func fill(_ needs: [PlannerVM], _ exact: [String: HostIndex]) -> RestartPlan {
        var left = hosts
        for need in needs {
            guard let host = exact[need.name], let place = left.firstIndex(where: { $0.index == host }) else {
                continue
            }
            left[place].freeMiB -= need.memoryMiB
        }
        var plan = FailoverPlanner.plan(needs.filter { exact[$0.name] == nil }, on: left)
        plan.placements.merge(exact) { _, exact in exact }
        return plan
    }

    private func places(for needs: [PlannerVM], honoursRequests: Bool) -> [String: HostIndex] {
        var free = hosts.map(\.freeMiB)
        var alive = HostSet()
        for row in transaction.input.liveset.members.keys where !transaction.record.isInMaintenance(row) {
            alive.insert(HostIndex(row))
        }
        var requested: [String: HostIndex] = [:]
        for need in needs where honoursRequests {
            guard let host = need.preferred, need.barred[host] == nil, alive.contains(host),
                free[host.row] >= need.memoryMiB
            else { continue }
            requested[need.name] = host
            free[host.row] -= need.memoryMiB
        }
        var vms = needs.map { need in
            LoadedVM(
                name: need.name,
                size: need.memoryMiB,
                home: requested[need.name],
                allowed: allowed(need, alive)
            )
        }
        let asked = Set(needs.map(\.name))
        for entry in transaction.record.vms
        where entry.spec.priority == .restart && !asked.contains(entry.name) {
            guard let startOrder = entry.startOrders.first, alive.contains(HostIndex(startOrder.host)) else {
                continue
            }
            // A VM that no other host can run is lost with its host under any plan.
            let fitting = fitting(entry, alive)
            guard transaction.migrationBlocker(of: entry) == nil, fitting.count > 1 else { continue }
            vms.append(
                LoadedVM(
                    name: entry.name,
                    size: entry.spec.memoryMiB,
                    home: HostIndex(startOrder.host),
                    allowed: fitting
                )
            )
        }
        let entries = vms.map { transaction.record.vm($0.name) }
        let others = [HostIndex?](repeating: nil, count: vms.count - needs.count)
        let assignment = RestartAssignment(
            PoolLoad(alive: alive, free: free, vms: vms),
            failures: failures,
            groups: entries.map { $0?.spec.antiAffinityGroup },
            orders: entries.map { $0?.spec.order ?? 0 },
            preferences: needs.map(\.affinity) + others,
            budget: Placement.budget
        )
        return assignment.hosts.merging(requested) { _, requested in requested }
    }

    /// Where a VM that runs could be started again, now or later.
    private func fitting(_ entry: VMEntry, _ alive: HostSet) -> HostSet {
        var fitting = HostSet()
        for host in alive where transaction.fitness.obstacle(entry, on: host.row) == nil {
            fitting.insert(host)
        }
        return fitting
    }

    private func allowed(_ need: PlannerVM, _ alive: HostSet) -> HostSet {
        var allowed = HostSet()
        for host in alive where need.barred[host] == nil { allowed.insert(host) }
        return allowed
    }
}

extension RecordTransaction {
    /// What a VM needs of a host, with the hosts that cannot take it at the moment.
    func need(
        of vm: VMEntry,
        preferred: Int? = nil,
        barred own: [Int: String] = [:]
    ) -> PlannerVM {
        var barred: [HostIndex: String] = [:]
        for (host, reason) in own { barred[HostIndex(host)] = reason }
        // A driver's check can be wrong. If it rules out every target, the start is tried anyway.
        let heedsWarnings =
            !vm.needsStart && !vm.needsEarlyStart
            || input.liveset.hosts.indices.contains {
                targetObjection($0) == nil && fitness.obstacle(vm, on: $0) == nil
            }
        for host in input.liveset.hosts.indices {
            let warning = heedsWarnings ? fitness.warning(vm, on: host) : nil
            if let reason = targetObjection(host) ?? fitness.objection(to: vm, on: host) ?? warning {
                barred[HostIndex(host)] = reason
            }
        }
        let affinity = vm.spec.affinity.flatMap { input.liveset.hasHost($0) ? $0 : nil }
        return PlannerVM(
            name: vm.name,
            memoryMiB: vm.spec.memoryMiB,
            rank: vm.rank,
            preferred: preferred.map { HostIndex($0) },
            affinity: affinity.map { HostIndex($0) },
            barred: barred
        )
    }

    /// What a running VM needs of a host to migrate there.
    func migrationNeed(of vm: VMEntry, barred: [Int: String]) -> PlannerVM {
        var barred = barred
        for host in input.liveset.rows where barred[host] == nil {
            barred[host] = fitness.arrivalWarning(vm, on: host)
        }
        return need(of: vm, barred: barred)
    }

    /// Why a running VM cannot leave its host, according to the operator or the driver; nil if it can.
    func migrationBlocker(of vm: VMEntry) -> String? {
        vm.agileObstacle ?? evidence.guest(of: vm)?.migrationBlocker
    }
}
