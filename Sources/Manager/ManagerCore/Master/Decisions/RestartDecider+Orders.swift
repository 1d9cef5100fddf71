import FailoverPlanner
import ManagerAPI
import PoolModel

extension RestartDecider {
    /// The outcome for VMs that need a start or a migration but got no order.
    struct Ordering {
        /// Why the VM is not started, or cannot leave its host.
        var reasons: [String: WaitReason] = [:]
        /// Why a migration has not begun yet.
        var delays: [String: WaitReason] = [:]
        /// Protected VMs that have a place and are started before anything moves.
        var next: [String] = []
        /// Protected VMs that wait before their next try: nothing moves into their place.
        var expected: [PlannerVM] = []
    }

    mutating func orders(_ transaction: inout RecordTransaction) -> Ordering {
        var ordering = Ordering()
        var waiting = transaction.record.vms.filter(\.needsStart)
        guard transaction.isActive, !waiting.isEmpty else { return ordering }
        let index = ClashIndex(transaction.record.vms)
        let (unverified, absent) = (transaction.recordObstacle(), transaction.importObstacle())
        for vm in waiting {
            // An import casts no doubt on VMs that the pool has run itself.
            let isAffected = transaction.input.unverifiedBefore != nil || vm.release == nil
            ordering.reasons[vm.name] =
                (isAffected ? unverified : nil) ?? (vm.release == nil ? absent : nil)
                ?? transaction.startObstacle(vm, among: index)
        }
        waiting.removeAll { ordering.reasons[$0.name] != nil }
        guard !waiting.isEmpty else { return ordering }
        let now = transaction.input.now
        for vm in waiting {
            pacing.liftBars(vm.name, now: now) { transaction.obstacle(to: vm, on: $0) != nil }
        }
        let held = waiting.filter { pacing.mustWait($0.name, now: now) }
        for vm in held {
            ordering.reasons[vm.name] = .backOff(failures: vm.health.failures)
            if vm.spec.priority == .restart { ordering.expected.append(need(of: vm, transaction)) }
        }
        var ready = waiting.filter { !pacing.mustWait($0.name, now: now) }
        var kept = reserveCapacity(ready, transaction)
        for vm in ready where awaitsNamedHost(vm, transaction) {
            kept[vm.name] = .awaitsNamedHost
        }
        ready.removeAll { kept[$0.name] != nil }
        ordering.reasons.merge(kept) { _, reason in reason }
        let plan = plan(ready, transaction)
        for missing in plan.unplaced {
            ordering.reasons[missing.name] = missing.reason
        }
        // Wait for all members' reports: a plan over only the first few could leave no capacity for a
        // failure.
        let isAfterShutdown = transaction.record.maintenance?.contains { $0.endingBoot != nil } == true
        let needsAll = transaction.record.settings.failuresToTolerate ?? 0 > 0 || isAfterShutdown
        // Also wait briefly in a new view, or the first host to report gets the VMs, whatever its checks.
        let isEarly =
            isViewNew(at: now)
            && transaction.input.reports.keys.contains {
                transaction.targetObstacle($0) == .notReportedInView
            }
        if needsAll || isEarly, !transaction.hasHeardAllMembers {
            for vm in ready {
                ordering.reasons[vm.name] = .awaitsReports
            }
            return ordering
        }
        for vm in waitingSuspects(among: ready.filter { plan.placements[$0.name] != nil }, transaction) {
            ordering.reasons[vm.name] = .suspect(vm: vm.name)
            ready.removeAll { $0.name == vm.name }
        }
        give(plan, to: ready, &transaction, &ordering)
        return ordering
    }

    /// Plans the starts on hosts without a failed check, as a forecast does, and then tries the other VMs.
    ///
    /// Such a try never takes a place of the first plan, because the status has promised those.
    private func plan(_ vms: [VMEntry], _ transaction: RecordTransaction) -> RestartPlan {
        let strict = vms.map { need(of: $0, transaction, failedHosts: .barred) }
        let promised = transaction.plan(strict)
        guard !promised.unplaced.isEmpty else { return promised }
        var needs = strict
        for (index, vm) in vms.enumerated() where promised.placements[vm.name] == nil {
            let isInGroup = transaction.fitness.rules.group(of: vm.name).count > 1
            needs[index] = need(of: vm, transaction, failedHosts: isInGroup ? .rankedLast : .lastResort)
        }
        guard needs != strict else { return promised }
        for index in needs.indices {
            guard let place = promised.placements[needs[index].name] else { continue }
            for row in transaction.input.liveset.hosts.indices where row != place.row {
                needs[index].barred[HostIndex(row)] = .notRequested
            }
        }
        let plan = transaction.plan(needs)
        return promised.placements.keys.allSatisfy { plan.placements[$0] != nil } ? plan : promised
    }

    /// In a new view, the host that the operator has named may only be late with its report.
    private func awaitsNamedHost(_ vm: VMEntry, _ transaction: RecordTransaction) -> Bool {
        guard let host = vm.desired.homeHost, vm.release?.cause ?? .requested == .requested else {
            return false
        }
        let input = transaction.input
        return isViewNew(at: input.now) && !input.isForecast && input.liveset.members[host] != nil
            && transaction.evidence.hasShownEpoch(host) == nil
    }

    /// Gives all orders of the first rank that has something to start; each host limits its own starts.
    private mutating func give(
        _ plan: RestartPlan,
        to ready: [VMEntry],
        _ transaction: inout RecordTransaction,
        _ ordering: inout Ordering
    ) {
        let now = transaction.input.now
        var blocker: WaitReason?
        let ranks = Set(transaction.record.vms.filter(\.desired.isOn).map(\.rank)).sorted()
        for rank in ranks {
            for vm in ready where vm.rank == rank {
                guard let place = plan.placements[vm.name] else { continue }
                guard let blocker else {
                    order(vm, to: place.row, &transaction)
                    continue
                }
                ordering.reasons[vm.name] = blocker
                if vm.spec.priority == .restart { ordering.next.append(vm.name) }
            }
            guard blocker == nil else { continue }
            blocker = self.blocker(of: rank, transaction, now)
        }
    }

    /// What keeps the ranks after `rank` waiting.
    private mutating func blocker(
        of rank: PlannerRank,
        _ transaction: RecordTransaction,
        _ now: MonotonicInstant
    ) -> WaitReason? {
        for vm in transaction.record.vms where vm.rank == rank && vm.desired.isOn {
            func wait(for phase: WaitReason.Phase) -> WaitReason {
                let order = rank.isBestEffort ? nil : vm.spec.order
                return .earlierGroup(
                    vm: vm.name,
                    order: order,
                    phase: phase,
                    delaySeconds: vm.spec.startDelaySeconds
                )
            }
            for startOrder in vm.startOrders
            where !startOrder.isRunning && startOrder.arrival == nil
                && pacing.holdsBack(startOrder, now: now)
            {
                return wait(for: .start)
            }
            if transaction.evidence.guest(of: vm)?.awaitsReadiness == true {
                return wait(for: .readiness)
            }
            if pacing.isInStartDelay(vm.name, now: now) {
                return wait(for: .delay)
            }
        }
        return nil
    }

    private mutating func order(_ vm: VMEntry, to host: Int, _ transaction: inout RecordTransaction) {
        guard let number = transaction.input.liveset.members[host] else { return }
        let release = vm.release
        let startOrder = transaction.startOrder(
            host: host,
            number: number,
            orderID: transaction.record.allocateOrderID(),
            cause: release?.cause ?? .requested,
            proofs: transaction.input.mutation.certificateUnrecorded ? [] : release?.proofs ?? []
        )
        transaction.add(.order(vm: vm.name, startOrder))
        pacing.ordered(startOrder.orderID, now: transaction.input.now)
    }

    private func need(
        of vm: VMEntry,
        _ transaction: RecordTransaction,
        failedHosts: FailedHosts = .lastResort
    )
        -> PlannerVM
    {
        var barred: [Int: HostObstacle] = [:]
        for host in pacing.barredHosts(vm.name, now: transaction.input.now) {
            barred[host] =
                transaction.fitness.obstacle(vm, on: host)
                ?? .recentStartFailure
        }
        let isFree = !transaction.record.prefersHosts(vm.name)
        var preferred: Int?
        switch vm.release?.cause {
        case nil, .requested: preferred = vm.desired.homeHost ?? (isFree ? vm.ownership.home?.host : nil)
        case .crashed, .found:
            preferred = isFree || vm.preconditions.search != nil ? vm.release?.host : nil
        // Prefer the same host: it may have voided the order only by giving up its gate for this VM.
        case .moved, .orderVoid: preferred = vm.release?.host
        case .hostLost, .failedStart: preferred = nil
        }
        // Avoid the last host after repeated deaths: only another host shows whether the VM is at fault.
        guard vm.preconditions.search == nil, let last = vm.release?.host,
            transaction.targetObstacle(last) == nil,
            vm.release?.cause == .hostLost && vm.isSuspect
                || vm.release?.cause == .crashed && transaction.keepsDying(vm, on: last)
        else {
            return transaction.need(
                of: vm,
                preferred: preferred,
                barred: barred,
                failedHosts: failedHosts
            )
        }
        var need = transaction.need(of: vm, barred: barred, failedHosts: failedHosts)
        need.avoided.insert(HostIndex(last))
        return need
    }
}
