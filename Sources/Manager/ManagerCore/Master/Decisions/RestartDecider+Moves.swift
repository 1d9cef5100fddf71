import DaemonAPI
import FailoverPlanner
import ManagerAPI
import PoolModel

extension RestartDecider {
    /// Migrates VMs on an operator's request, and off hosts in maintenance.
    ///
    /// Restarts that have a place go first. A restart without a place does not block migrations, because one
    /// of them may free capacity for it. Only a few VMs migrate at once. The change made here counts the VM
    /// on both hosts, and the migration begins only after that change is written.
    mutating func moves(_ transaction: inout RecordTransaction, _ ordering: inout Ordering) {
        let requests = transaction.record.vms.filter { isToMove($0, transaction) }
        guard transaction.isActive, !requests.isEmpty else { return }
        if let reason = transaction.recordObstacle()
            ?? ordering.next.first.map({ .restartFirst(vm: $0) })
        {
            for vm in requests { ordering.delays[vm.name] = reason }
            return
        }
        let now = transaction.input.now
        var ready: [VMEntry] = []
        for vm in requests {
            if let migrationObstacle = transaction.migrationObstacle(of: vm) {
                ordering.reasons[vm.name] = .cannotMigrate(cause: migrationObstacle)
            } else if let failed = vm.migration.failed, transaction.hasGivenUp(vm) {
                ordering.reasons[vm.name] = .migrationsFailed(count: failed.count, cause: failed.cause)
            } else if let job = transaction.job(of: vm) {
                ordering.delays[vm.name] = .job(job: job, percent: transaction.resyncPercent(of: vm))
            } else if vm.migration.request?.isReturn == true, let host = vm.migration.request?.host,
                transaction.targetObstacle(host) == nil, transaction.isMakingFirstChecks(host)
            {
                ordering.delays[vm.name] = .firstChecks(host: transaction.name(host))
            } else if awaitsOtherShutdowns(vm, transaction) {
                ordering.delays[vm.name] = .awaitsOtherShutdowns
            } else if pacing.mustStay(vm.name, now: now) {
                ordering.delays[vm.name] = .migrationBackOff(cause: vm.migration.failed?.cause)
            } else if isSteady(vm, transaction) {
                ready.append(vm)
            }
        }
        // VMs that must run together leave together, so a VM waits for one of them that is only delayed.
        for vm in ready {
            let late = transaction.placedColocatedVMs(of: vm).first { colocated in
                requests.contains { $0.name == colocated.name } && ordering.reasons[colocated.name] == nil
                    && !ready.contains { $0.name == colocated.name }
            }
            if let late { ordering.delays[vm.name] = .migratesWith(vm: late.name) }
        }
        // A VM that is to restart elsewhere keeps its planned place there, as in the dry run.
        let restarting = transaction.restarts(after: ordering)
        for vm in ready where restarting.contains(where: { $0.name == vm.name }) {
            ordering.reasons[vm.name] = .restartsElsewhere
        }
        ready.removeAll { ordering.delays[$0.name] != nil || ordering.reasons[$0.name] != nil }
        let plan = transaction.plan(
            ready.map { need(toMove: $0, transaction) } + ordering.expected + restarting
        )
        let names = Set(ready.map(\.name))
        for missing in plan.unplaced where names.contains(missing.name) {
            ordering.reasons[missing.name] = missing.reason
        }
        let most = transaction.record.settings.parallelMoves ?? RecordSettings.defaultParallelMoves
        var underWay = transaction.record.vms.flatMap(\.startOrders).filter { $0.arrival != nil }.count
        var begun: Set<String> = []
        for vm in ready.sorted(by: Evacuation.isEarlier) where underWay < most || begun.contains(vm.name) {
            guard let place = plan.placements[vm.name], begin(vm, to: place.row, &transaction) else {
                continue
            }
            underWay += 1
            begun.formUnion(transaction.fitness.rules.group(of: vm.name))
        }
        for vm in requests { giveUp(vm, ordering, &transaction) }
    }

    private func isToMove(_ vm: VMEntry, _ transaction: RecordTransaction) -> Bool {
        guard vm.desired.isOn, vm.startOrders.count == 1, let startOrder = vm.startOrders.first,
            startOrder.isRunning, startOrder.mustStop == nil
        else { return false }
        if transaction.isShuttingDown(startOrder.host), !vm.migratesAtShutdown { return false }
        if let request = vm.migration.request { return request.host != startOrder.host }
        return transaction.record.isInMaintenance(startOrder.host)
            || transaction.awaitsReset(startOrder.host)
                && transaction.evidence.guest(of: vm)?.mayLeaveBeforeReset == true
    }

    /// The VM's host says that it runs, and nothing else is going on with it.
    private func isSteady(_ vm: VMEntry, _ transaction: RecordTransaction) -> Bool {
        guard let startOrder = vm.startOrders.first,
            case .running(let guest) = transaction.evidence.standing(of: startOrder, on: vm)
        else { return false }
        return guest.state == .running
    }

    private func need(toMove vm: VMEntry, _ transaction: RecordTransaction) -> PlannerVM {
        var barred: [Int: HostObstacle] = [:]
        for host in pacing.barredHosts(vm.name, now: transaction.input.now) {
            barred[host] = .recentMigrationFailure(cause: vm.migration.failed?.cause)
        }
        // A VM that has to leave does not wait for the host to which it was to return.
        let mustLeave = vm.startOrders.contains {
            transaction.record.isInMaintenance($0.host) || transaction.awaitsReset($0.host)
        }
        let target = mustLeave && vm.migration.request?.isReturn == true ? nil : vm.migration.request?.host
        return transaction.migrationNeed(of: vm, to: target, barred: barred)
    }

    private mutating func begin(_ vm: VMEntry, to host: Int, _ transaction: inout RecordTransaction) -> Bool {
        guard let number = transaction.input.liveset.members[host], let source = vm.startOrders.first,
            transaction.lackOfMemory(for: vm, on: host) == nil
        else { return false }
        var startOrder = transaction.startOrder(
            host: host,
            number: number,
            orderID: transaction.record.allocateOrderID(),
            cause: .moved,
            proofs: []
        )
        startOrder.arrival = Arrival(of: source.orderID, epoch: transaction.input.liveset.epoch)
        transaction.add(.move(vm: vm.name, .begin(startOrder)))
        pacing.ordered(startOrder.orderID, now: transaction.input.now)
        return true
    }

    /// An operator's migration is tried once; migrations for maintenance are retried.
    private func giveUp(_ vm: VMEntry, _ ordering: Ordering, _ transaction: inout RecordTransaction) {
        guard let request = vm.migration.request, let reason = ordering.reasons[vm.name] else { return }
        // Keep a failed return to the rebooting host, so that `pool reboot` sees the failure.
        guard !request.isReturn || transaction.record.rebootingHost != request.host else { return }
        guard transaction.hasGivenUp(vm) || !request.isReturn && !transaction.follows(vm) else { return }
        transaction.add(.move(vm: vm.name, .forgotten(reason.description)))
    }

    func comeBack(_ transaction: inout RecordTransaction) {
        for entry in transaction.record.maintenance ?? [] {
            // A host that was removed for good no longer counts as a failure.
            if !transaction.input.liveset.hasHost(entry.host) { transaction.end(entry, returnsVMs: false) }
            guard let report = transaction.evidence.hasShownEpoch(entry.host) else { continue }
            let hasBooted = (entry.lastBoot ?? report.boot) != report.boot
            if entry.isOver || hasBooted && !entry.outlastsBoot {
                transaction.end(entry, returnsVMs: !entry.staysEmpty)
            } else if hasBooted || entry.isConfirmedOff {
                transaction.add(.booted(host: entry.host))
            }
        }
    }

    // MARK: Arrivals

    /// Updates the start order of a migration's destination.
    mutating func settleArrival(
        _ name: String,
        _ orderID: StartOrderID,
        _ transaction: inout RecordTransaction
    ) {
        // Read the VM again, to include what was just decided about the source.
        guard let vm = transaction.record.vm(name),
            let startOrder = vm.startOrders.first(where: { $0.orderID == orderID }),
            let arrival = startOrder.arrival
        else { return }
        let source = vm.startOrders.first { $0.orderID == arrival.of }
        let standing = transaction.evidence.standing(of: startOrder, on: vm)
        if case .running(let guest) = standing, guest.state == .incoming {
            if arrival.epoch < transaction.input.liveset.epoch,
                !transaction.input.mutation.migrationNotRenewed
            {
                transaction.add(.move(vm: name, .renewed(orderID)))
            }
            let limit = transaction.record.settings.migrationLimit
            if pacing.age(of: orderID, now: transaction.input.now) > .milliseconds(limit * 1000) {
                transaction.amend(name) { $0.cancelMove(.tooSlow(limitSeconds: limit)) }
            }
            return withdrawInVain(vm, startOrder, arrival, source, isSilent: false, &transaction)
        }
        // After the source is freed, this is the VM's only start order.
        if arrival.stage == .freed { return settle(vm, startOrder, standing, &transaction) }
        switch standing {
        case .running:
            // The VM was resumed after the source's confirmation, which this reading may not show yet.
            if source == nil { settle(vm, startOrder, standing, &transaction) }
        case .hostDead(let proof):
            if transaction.isActive { clear(vm, startOrder, .hostFailed(host: proof.host), &transaction) }
        case .done(let result):
            // Wait for the source's report, because only the source knows why a transfer broke off.
            let refusal = source.flatMap { transaction.evidence.refusal(of: startOrder, by: $0) }
            if refusal == nil, source != nil, arrival.stage == .preparing, arrival.cancellation == nil,
                transaction.evidence.guest(of: vm)?.state == .leaving,
                pacing.mayWaitForReport(on: orderID, now: transaction.input.now)
            {
                return
            }
            let reported = MigrationFailure.reported(cause: result.cause)
            clear(vm, startOrder, arrival.failure == nil ? refusal ?? reported : reported, &transaction)
        case .lapsed where arrival.cancellation == nil && arrival.failure == nil:
            // Nothing has failed, so the request stands.
            transaction.add(.move(vm: name, .cleared(orderID, .orderVoid)))
        case .lapsed: clear(vm, startOrder, .orderVoid, &transaction)
        case .withdrawn: clear(vm, startOrder, .stopRequested, &transaction)
        case .pending, .unknown:
            let isSilent = pacing.age(of: orderID, now: transaction.input.now) >= StartPacing.longestHold
            withdrawInVain(vm, startOrder, arrival, source, isSilent: isSilent, &transaction)
        }
    }

    /// Cancels a migration that cannot complete, so that the destination cleans up.
    private func withdrawInVain(
        _ vm: VMEntry,
        _ startOrder: StartOrder,
        _ arrival: Arrival,
        _ source: StartOrder?,
        isSilent: Bool,
        _ transaction: inout RecordTransaction
    ) {
        guard arrival.stage == .preparing else { return }
        let reason: MigrationFailure
        if let source {
            if let refusal = transaction.evidence.refusal(of: startOrder, by: source) {
                reason = refusal
            } else if isSilent {
                reason = .notPrepared(host: transaction.name(startOrder.host))
            } else {
                return
            }
        } else {
            // Without the source's confirmation, the received memory may be older than the disk.
            reason = .sourceLostVM
        }
        transaction.add(.move(vm: vm.name, .withdrawn(startOrder.orderID, reason)))
    }

    private mutating func clear(
        _ vm: VMEntry,
        _ startOrder: StartOrder,
        _ failure: MigrationFailure,
        _ transaction: inout RecordTransaction
    ) {
        // Add the reason for the cancellation: the destination can report the end before the source says why.
        let cause =
            startOrder.arrival?.cancellation.map { .afterCancellation(failure: failure, cancellation: $0) }
            ?? failure
        transaction.add(.move(vm: vm.name, .cleared(startOrder.orderID, cause)))
        let failed = FailedMoves(
            count: (vm.migration.failed?.count ?? 0) + 1,
            cause: startOrder.arrival?.failure ?? cause
        )
        transaction.amend(vm.name) { $0.migration.failed = failed }
        let longest = transaction.record.settings.longestWaitSeconds
        pacing.moveFailed(vm.name, to: startOrder.host, longestSeconds: longest, now: transaction.input.now)
        guard let request = vm.migration.request, !request.isReturn,
            !transaction.follows(vm) || startOrder.arrival?.cancellation != nil
        else { return }
        transaction.add(.move(vm: vm.name, .forgotten(cause.description)))
    }
}

extension RecordTransaction {
    /// Whether the pool has stopped trying to migrate the VM.
    ///
    /// It never gives up during the verification of a fence agent, which no operator watches.
    func hasGivenUp(_ vm: VMEntry) -> Bool {
        guard let failed = vm.migration.failed, let host = vm.startOrders.first?.host else { return false }
        return failed.count >= FailedMoves.limit && record.maintenance(of: host)?.staysMember != true
    }

    fileprivate mutating func end(_ entry: Maintenance, returnsVMs: Bool) {
        for vm in record.vms where vm.migration.movedFrom == entry.host {
            // Only a VM with an order migrates back; a VM that waits for a start prefers its former host.
            let returns =
                returnsVMs && vm.migration.request == nil
                && vm.startOrders.last.map { $0.host != entry.host } == true
            amend(vm.name) {
                $0.migration.movedFrom = nil
                if returns { $0.migration.request = MoveRequest(host: entry.host, isReturn: true) }
            }
        }
        add(.returned(host: entry.host))
    }

    /// The needs of the running VMs that maintenance is going to restart on other hosts.
    fileprivate func restarts(after ordering: RestartDecider.Ordering) -> [PlannerVM] {
        (record.maintenance ?? []).filter { $0.restarts && !$0.isOver }.flatMap { entry in
            let vms = record.vms(toLeave: entry.host).filter { $0.startOrders.count == 1 }
            let stuck = vms.filter {
                ordering.reasons[$0.name] != nil || $0.migration.failed != nil
                    || $0.startOrders[0].mustStop == true
            }
            let names = Set(stuck.flatMap { fitness.rules.group(of: $0.name) })
            return vms.filter { names.contains($0.name) }.map { need(of: $0) }
        }
    }

    /// Whether a VM that must run together with `vm` has left the host of `vm`, or is leaving.
    fileprivate func follows(_ vm: VMEntry) -> Bool {
        placedColocatedVMs(of: vm).contains { $0.startOrders.last?.host != vm.startOrders.first?.host }
    }
}

extension RunningGuest {
    /// Whether a host that must reset waits for this guest's migration.
    var mayLeaveBeforeReset: Bool {
        state == .leaving || state == .running && orderID != nil && error == nil && migrationBlocker == nil
    }
}

extension RecordTransaction {
    func awaitsReset(_ host: Int) -> Bool { evidence.report(of: host)?.hypervisor?.awaitsReset == true }
}
