import ManagerAPI
import PoolModel

extension RestartDecider {
    /// Stops the VMs that do not migrate off a host that shuts down.
    ///
    /// They stay wanted, so they are started again as soon as a host may take them. All migrations of a host
    /// together get `migration-limit`.
    mutating func shutdowns(_ transaction: inout RecordTransaction, _ ordering: Ordering) {
        let now = transaction.input.now
        shutdownSince = shutdownSince.filter { transaction.isShuttingDown($0.key) }
        for host in (transaction.record.maintenance ?? []).map(\.host) where transaction.isShuttingDown(host)
        {
            if shutdownSince[host] == nil {
                for vm in transaction.record.vms(toLeave: host) { pacing.forgetFailedMoves(vm.name) }
            }
            for vm in transaction.record.vms
            where vm.startOrders.contains(where: { $0.host == host && $0.arrival?.stage == .preparing }) {
                transaction.amend(vm.name) { $0.cancelMove("its destination shuts down") }
            }
            let since = shutdownSince[host] ?? now
            shutdownSince[host] = since
            let isLate =
                now - since > .milliseconds(transaction.record.settings.shutdownMigrationLimit * 1000)
            for vm in transaction.record.vms(toLeave: host) {
                guard vm.startOrders.allSatisfy({ $0.arrival == nil }) else {
                    if isLate {
                        transaction.amend(vm.name) { $0.cancelMove("its host's shutdown cannot wait") }
                    }
                    continue
                }
                // After a new view, every target is ruled out for a moment.
                let isStuck = ordering.reasons[vm.name] != nil && transaction.hasHeardAllMembers
                guard isLate || isStuck || !vm.migratesAtShutdown || pacing.failedMoveCount(vm.name) > 1
                else { continue }
                transaction.amend(vm.name) { ($0.startOrders[0].mustStop, $0.moveTo) = (true, nil) }
            }
        }
    }
}

extension RecordTransaction {
    func isShuttingDown(_ host: Int) -> Bool {
        record.isInMaintenance(host) && record.maintenance(of: host)?.endingBoot != nil
    }

    var hasHeardAllMembers: Bool {
        input.liveset.members.keys.allSatisfy {
            evidence.hasShownEpoch($0) != nil || input.silent.contains($0)
        }
    }
}

extension VMEntry {
    var migratesAtShutdown: Bool { (spec.policy?.onHostShutdown ?? .migrate) == .migrate }

    mutating func cancelMove(_ reason: String) {
        moveTo = nil
        for index in startOrders.indices where startOrders[index].arrival?.cancellation == nil {
            startOrders[index].arrival?.cancellation = reason
        }
    }
}
