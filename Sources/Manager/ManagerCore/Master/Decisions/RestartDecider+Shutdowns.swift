import FailoverPlanner
import ManagerAPI
import PoolModel

extension RestartDecider {
    /// Stops the VMs that do not migrate off a host that shuts down.
    ///
    /// These VMs stay wanted, so they are started again as soon as a host may take them. All migrations of a
    /// host together get `migration-limit`.
    mutating func shutdowns(_ transaction: inout RecordTransaction, _ ordering: Ordering) {
        let now = transaction.input.now
        shutdownSince = shutdownSince.filter { transaction.isShuttingDown($0.key) }
        restartStuckVMs(&transaction, ordering)
        let isWholePool = transaction.isShuttingDownWhole
        defer { if isWholePool { stopInReverseOrder(&transaction) } }
        for host in (transaction.record.maintenance ?? []).map(\.host) where transaction.isShuttingDown(host)
        {
            if shutdownSince[host] == nil {
                for vm in transaction.record.vms(toLeave: host) { pacing.forgetFailedMoves(vm.name) }
            }
            for vm in transaction.record.vms
            where vm.startOrders.contains(where: { $0.host == host && $0.arrival?.stage == .preparing }) {
                transaction.amend(vm.name) { $0.cancelMove(.destinationShutsDown) }
            }
            let since = shutdownSince[host] ?? now
            shutdownSince[host] = since
            let isLate =
                now - since > .milliseconds(transaction.record.settings.shutdownMigrationLimit * 1000)
            for vm in transaction.record.vms(toLeave: host) {
                guard vm.startOrders.allSatisfy({ $0.arrival == nil }) else {
                    if isLate {
                        transaction.amend(vm.name) { $0.cancelMove(.sourceShutsDown) }
                    }
                    continue
                }
                if isWholePool { continue }
                // Wait for all reports: after a new view, every target is ruled out for a moment.
                let isStuck = ordering.reasons[vm.name] != nil && transaction.hasHeardAllMembers
                guard isLate || isStuck || !vm.migratesAtShutdown || pacing.failedMoveCount(vm.name) > 1
                else { continue }
                transaction.amend(vm.name) {
                    $0.startOrders[0].mustStop = true
                    $0.migration.request = nil
                }
            }
        }
    }

    /// Whether the VM's host has begun to shut down so recently that the other hosts may be about to follow.
    ///
    /// A UPS reaches its hosts some seconds apart. A migration would then only use up the battery.
    func awaitsOtherShutdowns(_ vm: VMEntry, _ transaction: RecordTransaction) -> Bool {
        guard let host = vm.startOrders.first?.host, transaction.isShuttingDown(host) else { return false }
        let now = transaction.input.now
        return now - (shutdownSince[host] ?? now) < .seconds(5)
    }

    /// Stops what cannot migrate off a host, if the operator has allowed that and it can be started again.
    private func restartStuckVMs(_ transaction: inout RecordTransaction, _ ordering: Ordering) {
        for entry in transaction.record.maintenance ?? []
        where entry.restarts && !entry.isOver && transaction.hasHeardAllMembers {
            let vms = transaction.record.vms(toLeave: entry.host)
            guard vms.contains(where: { ordering.reasons[$0.name] != nil || $0.migration.failed != nil }),
                vms.allSatisfy({ $0.startOrders.count == 1 })
            else { continue }
            let steps = Evacuation(of: entry.host, transaction, restarts: true).steps
            // A VM that stays down until the host is back stops last.
            let areOthersGone = steps.allSatisfy { $0.target == entry.host }
            for step in steps
            where step.isRestart && step.target != nil && (step.target != entry.host || areOthersGone) {
                transaction.amend(step.vm) {
                    $0.startOrders[0].mustStop = true
                    $0.migration.request = nil
                }
            }
        }
    }

    /// Stops the restart groups one after the other, the last one first.
    ///
    /// Each group has an equal share of the limit, and may use what the groups before it have left.
    private func stopInReverseOrder(_ transaction: inout RecordTransaction) {
        let (record, input) = (transaction.record, transaction.input)
        let entries = transaction.shutdownsOfMembers
        let limit =
            entries.compactMap(\.poolShutdown?.limitSeconds).min() ?? record.settings.shutdownLimitSeconds
            ?? RecordSettings.defaultShutdownLimitSeconds
        // Also use the wall clock, because a new master has not watched the shutdown from its start.
        let watched =
            shutdownSince.values.max().map { Int((input.now - $0).nanoseconds / 1_000_000_000) } ?? 0
        let begun = entries.filter { !$0.outlastsBoot }.map(\.wallSeconds).max() ?? input.wallSeconds
        let left = limit - max(watched, Int(clamping: input.wallSeconds &- begun))
        for var entry in record.maintenance ?? []
        where left < -20 && entry.poolShutdown?.isOverdue == false {
            entry.poolShutdown?.isOverdue = true
            transaction.add(.maintenance(entry))
        }
        let running = record.vms.filter { $0.desired.isOn && !transaction.places(of: $0.name).isEmpty }
        let waiting = running.filter { $0.startOrders[0].mustStop == nil }
        guard let next = waiting.map(\.rank).max() else { return }
        let share = limit / Set(record.vms.filter(\.desired.isOn).map(\.rank)).count
        let count = Set(waiting.map(\.rank)).count
        guard left <= count * share || !running.contains(where: { $0.rank > next }) else { return }
        // Leave five seconds for a killed guest to end, and for its host to report that.
        let grace = max(1, min(record.settings.stopGraceSeconds, left - (count - 1) * share - 5))
        for vm in waiting {
            transaction.amend(vm.name) { entry in
                entry.cancelMove(.poolShutsDown)
                // Let a migration end first if time allows: a migrating guest may not shut down in order.
                guard vm.rank == next,
                    left <= (count - 1) * share || vm.startOrders.allSatisfy({ $0.arrival == nil })
                else { return }
                for index in entry.startOrders.indices {
                    entry.startOrders[index].mustStop = true
                    entry.startOrders[index].graceSeconds = grace
                }
            }
        }
    }
}

extension RecordTransaction {
    func isShuttingDown(_ host: Int) -> Bool {
        record.isInMaintenance(host) && record.maintenance(of: host)?.endingBoot != nil
    }

    /// Some hosts shut down, and no member is left to take their VMs.
    var isShuttingDownWhole: Bool {
        let entries = shutdownsOfMembers
        return poolShutdown(among: entries) != nil
            || !entries.isEmpty && input.liveset.members.keys.allSatisfy(record.isInMaintenance)
    }

    /// The entries of the members that shut down, and have not booted since.
    fileprivate var shutdownsOfMembers: [Maintenance] {
        (record.maintenance ?? []).filter {
            !$0.isOver && $0.endingBoot != nil && evidence.report(of: $0.host)?.boot == $0.endingBoot
        }
    }

    /// An entry of `pool shutdown`, while the shutdown still waits for VMs.
    private func poolShutdown(among entries: [Maintenance]) -> Maintenance? {
        guard
            let entry = entries.first(where: { $0.poolShutdown?.isOverdue == false })
        else { return nil }
        return record.vms.contains { !places(of: $0.name).isEmpty } ? entry : nil
    }

    /// Extends the pool's shutdown to hosts that boot meanwhile, so that they get no VMs.
    mutating func extendPoolShutdown() {
        let entries = shutdownsOfMembers
        guard let model = poolShutdown(among: entries) else { return }
        for row in input.liveset.members.keys.sorted() where !entries.contains(where: { $0.host == row }) {
            guard let report = evidence.report(of: row) else { continue }
            var entry = model
            let former = record.maintenance(of: row)
            entry.host = row
            entry.endingBoot = report.boot
            entry.restarts = false
            entry.outlastsBoot =
                former?.isOver == false && (former?.endingBoot == nil || former?.outlastsBoot == true)
            add(.maintenance(entry))
        }
    }

    var hasHeardAllMembers: Bool {
        input.liveset.members.keys.allSatisfy {
            evidence.hasShownEpoch($0) != nil || input.silent.contains($0)
        }
    }
}

extension VMEntry {
    var migratesAtShutdown: Bool { (spec.policy?.onHostShutdown ?? .migrate) == .migrate }

    mutating func cancelMove(_ reason: MigrationFailure) {
        migration.request = nil
        for index in startOrders.indices where startOrders[index].arrival?.cancellation == nil {
            startOrders[index].arrival?.cancellation = reason
        }
    }
}
