import FailoverPlanner
import ManagerAPI
import PoolModel

/// When the master looks for VMs that should migrate by themselves.
struct FailbackSchedule: Sendable {
    fileprivate var lookedAt = MonotonicInstant.distantPast
    /// Since when such a migration has been possible.
    fileprivate var since: MonotonicInstant?
    /// A migration becomes due by the mere passing of time.
    fileprivate(set) var isWaiting = false

    /// How long to wait first: a host that has just returned, or a cable just pulled, may change again.
    static let settling = TimeSpan.seconds(15)
}

extension RestartDecider {
    /// Migrates one VM or group at a time, to repair a rule with failback or to leave a dead uplink.
    mutating func failBack(_ transaction: inout RecordTransaction) {
        let (record, now) = (transaction.record, transaction.input.now)
        let names = candidates(forFailback: transaction)
        guard transaction.isActive, !names.isEmpty else {
            failback.since = nil
            failback.isWaiting = false
            return
        }
        // Look at most once a second, but stay waiting so that a change since the last look is not missed.
        guard now - failback.lookedAt >= .seconds(1) else { return failback.isWaiting = true }
        failback.lookedAt = now
        guard transaction.hasHeardAllMembers,
            !record.vms.contains(where: {
                $0.migration.request?.isReturn == false && !$0.startOrders.isEmpty
                    || $0.startOrders.contains { !$0.isRunning }
            })
        else { return failback.isWaiting = true }
        var pool = SavedPool(
            record,
            liveset: transaction.input.liveset,
            reports: transaction.input.reports,
            silent: transaction.input.silent
        )
        failback.isWaiting = false
        for (index, vm) in record.vms.enumerated() where vm.migration.failed != nil {
            let waits = !pacing.barredHosts(vm.name, now: now).isEmpty
            if waits || transaction.hasGivenUp(vm) {
                pool.vms[index].migrationObstacle = vm.migration.failed?.cause.description
            }
            if waits { failback.isWaiting = true }
        }
        guard
            let move = try? PoolQuestion(pool).improvement(
                among: names,
                failures: record.failuresToTolerateNow ?? 0
            ),
            let host = transaction.input.liveset.hosts.firstIndex(of: move.host)
        else { return failback.since = nil }
        let since = failback.since ?? now
        failback.since = since
        failback.isWaiting = true
        guard now - since >= FailbackSchedule.settling else { return }
        for name in move.vms {
            transaction.amend(name, "the pool migrates it to \(move.host): \(move.reason)") {
                $0.migration.request = MoveRequest(host: host)
            }
        }
    }

    private func candidates(forFailback transaction: RecordTransaction) -> Set<String> {
        let rules = (transaction.record.settings.rules ?? []).filter(\.failsBack)
        let broken = rules.isEmpty ? [] : transaction.brokenRules.map(\.name)
        // Include the VMs of unbroken failback rules, because they may have to make way.
        var names = Set(rules.contains { broken.contains($0.name) } ? rules.flatMap(\.vms) : [])
        guard transaction.record.settings.staysWithoutUplink != true else { return names }
        for vm in transaction.record.vms where vm.spec.priority == .restart {
            guard let host = vm.startOrders.first?.host,
                transaction.fitness.deadUplink(of: vm, on: host) != nil
            else { continue }
            names.insert(vm.name)
        }
        return names
    }
}
