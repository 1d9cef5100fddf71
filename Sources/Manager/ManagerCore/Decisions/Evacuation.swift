import FailoverPlanner
import ManagerAPI
import PoolModel

/// Where the VMs of a host can go when it is taken into maintenance.
package struct Evacuation: Codable, Hashable, Sendable {
    package struct Step: Codable, Hashable, Sendable {
        package var vm: String
        /// The host that takes it; nil when none can.
        package var target: Int?
        /// Why it cannot move; nil when it can.
        package var reason: String?
        /// It cannot migrate, so it is shut down and restarted on `target`.
        package var isRestart = false
    }
    /// The host's VMs that must keep running, in migration order.
    package var steps: [Step]

    /// The VMs that cannot move.
    package var stuck: [Step] { steps.filter { $0.target == nil } }

    /// The plan for `host` as things are.
    ///
    /// A VM that is being stopped need not move.
    init(of host: Int, _ transaction: RecordTransaction, restarts: Bool) {
        let vms = transaction.record.vms(toLeave: host).sorted(by: Evacuation.isEarlier)
        var reasons: [String: String] = [:]
        for vm in vms {
            reasons[vm.name] = transaction.migrationObstacle(of: vm)
            if restarts, reasons[vm.name] == nil { reasons[vm.name] = vm.failedMoves?.text }
        }
        var plan = transaction.plan(
            vms.filter { reasons[$0.name] == nil }.map { transaction.migrationNeed(of: $0) }
        )
        for missing in plan.unplaced { reasons[missing.name] = missing.sentence }
        let stuck = restarts ? Set(reasons.keys.flatMap(transaction.fitness.rules.group)) : []
        if !stuck.isEmpty {
            plan = transaction.plan(
                vms.map {
                    stuck.contains($0.name)
                        ? transaction.need(of: $0, barred: [host: "is the host that it leaves"])
                        : transaction.migrationNeed(of: $0)
                }
            )
            reasons = Dictionary(uniqueKeysWithValues: plan.unplaced.map { ($0.name, $0.sentence) })
            // It would be stopped, and not started again.
            for vm in vms where stuck.contains(vm.name) {
                reasons[vm.name] = vm.holds.reason ?? reasons[vm.name]
            }
        }
        steps = vms.map { vm in
            let target = reasons[vm.name] == nil ? plan.placements[vm.name]?.row : nil
            return Step(
                vm: vm.name,
                target: target,
                reason: reasons[vm.name],
                isRestart: stuck.contains(vm.name)
            )
        }
        // Unmanaged guests also keep the host from leaving.
        let running = transaction.evidence.report(of: host)?.running ?? []
        for guest in running where transaction.record.vm(of: guest) == nil {
            let reason = "the pool does not know it: stop it there, or register it"
            steps.append(Step(vm: guest.name, target: nil, reason: reason))
        }
    }

    /// Protected VMs go first; within a rank, large VMs go first while there is still room.
    static func isEarlier(_ left: VMEntry, _ right: VMEntry) -> Bool {
        if left.rank < right.rank { return true }
        if right.rank < left.rank { return false }
        return left.spec.memoryMiB == right.spec.memoryMiB
            ? left.name < right.name : left.spec.memoryMiB > right.spec.memoryMiB
    }
}

extension PoolRecord {
    /// The VMs running or starting on a host that must migrate when it is evacuated.
    func vms(toLeave host: Int) -> [VMEntry] {
        vms.filter { $0.isWantedOn && $0.startOrders.first?.host == host }
    }
}

extension RecordTransaction {
    /// The job that must end before a running VM can migrate; nil if it has none.
    func job(of vm: VMEntry) -> GuestJob? {
        vm.startOrders.first.flatMap { input.reports[$0.host]?.hypervisor?.inspection.jobs?[vm.id] }
    }

    /// Why a running VM cannot leave its host as things are; nil when it can.
    func migrationObstacle(of vm: VMEntry) -> String? {
        if let blocker = migrationBlocker(of: vm) ?? migrationRefusal(of: vm) { return blocker }
        guard evidence.guest(of: vm)?.state == .paused else { return nil }
        return evidence.guest(of: vm)?.pause == .diskError
            ? "a disk error has paused it" : "somebody paused it: resume it, or stop it"
    }
}
