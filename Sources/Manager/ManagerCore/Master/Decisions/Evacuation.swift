import DaemonAPI
import FailoverPlanner
import ManagerAPI
import PoolModel

/// Where the VMs of a host can go when it is taken into maintenance.
package struct Evacuation: Codable, Hashable, Sendable {
    package struct Step: Codable, Hashable, Sendable {
        package var vm: String
        /// The host that takes the VM; nil when none can.
        package var target: Int?
        /// Why the VM cannot move; nil when it can.
        package var reason: String?
        /// The VM cannot migrate, so it is shut down and restarted on `target`.
        ///
        /// If that is the evacuated host itself, the VM stays down until the host is back.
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
        var vms = transaction.record.vms(toLeave: host).sorted(by: Evacuation.isEarlier)
        let staying = restarts ? vms.filter { transaction.isConfined($0, to: host) } : []
        vms.removeAll { vm in staying.contains { $0.name == vm.name } }
        var reasons: [String: String] = [:]
        for vm in vms {
            reasons[vm.name] = transaction.migrationObstacle(of: vm)?.description
            if restarts, reasons[vm.name] == nil { reasons[vm.name] = vm.migration.failed?.cause.description }
        }
        var plan = transaction.plan(
            vms.filter { reasons[$0.name] == nil }.map { transaction.migrationNeed(of: $0) }
        )
        for missing in plan.unplaced { reasons[missing.name] = missing.reason.description }
        let stuck = restarts ? Set(reasons.keys.flatMap(transaction.fitness.rules.group)) : []
        if !stuck.isEmpty {
            plan = transaction.plan(
                vms.map {
                    stuck.contains($0.name)
                        ? transaction.need(of: $0, barred: [host: .source])
                        : transaction.migrationNeed(of: $0)
                }
            )
            reasons = Dictionary(uniqueKeysWithValues: plan.unplaced.map { ($0.name, $0.reason.description) })
            // A hold rules out the restart: the VM would be stopped, and not started again.
            for vm in vms where stuck.contains(vm.name) {
                reasons[vm.name] = vm.preconditions.holds.reason ?? reasons[vm.name]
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
        steps += staying.map { vm in
            let hold = vm.preconditions.holds.reason
            return Step(vm: vm.name, target: hold == nil ? host : nil, reason: hold, isRestart: true)
        }
        // Unmanaged guests also keep the host from leaving.
        let running = transaction.evidence.report(of: host)?.running ?? []
        for guest in running where transaction.record.vm(of: guest) == nil {
            let reason =
                "the pool does not know it: stop it there, or run 'holdfast vm protect \(guest.name)'"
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
        vms.filter { $0.desired.isOn && $0.startOrders.first?.host == host }
    }
}

extension RecordTransaction {
    /// Whether no other host could ever start the VM, or one that must run together with it.
    ///
    /// Only a binding, a rule or a local disk counts. A failed check or a lack of memory can pass.
    func isConfined(_ vm: VMEntry, to host: Int) -> Bool {
        let others = input.liveset.rows.filter { $0 != host }
        return fitness.rules.group(of: vm.name).compactMap { record.vm($0) }.contains { member in
            let allowed = others.filter { fitness.restriction(of: member, on: $0) == nil }
            return allowed.isEmpty || fitness.localDisk(of: member, unknownTo: allowed) != nil
        }
    }

    /// The job that must end before a running VM can migrate; nil if it has none.
    func job(of vm: VMEntry) -> GuestJob? {
        guard !fitness.mirrors(of: vm).contains(where: { $0.state == .resyncing }) else { return .resync }
        return vm.startOrders.first.flatMap { input.reports[$0.host]?.hypervisor?.inspection.jobs?[vm.uuid] }
    }

    /// How far the slowest resync of the VM's mirrors has come, in steps of 5 %; nil if there is none.
    func resyncPercent(of vm: VMEntry) -> Int? {
        fitness.mirrors(of: vm).filter { $0.state == .resyncing }.map { $0.resyncPercent / 5 * 5 }.min()
    }

    /// Why a running VM cannot leave its host as things are; nil when it can.
    func migrationObstacle(of vm: VMEntry) -> MigrationObstacle? {
        if let blocker = migrationBlocker(of: vm) ?? migrationRefusal(of: vm) { return blocker }
        guard evidence.guest(of: vm)?.state == .paused else { return nil }
        return evidence.guest(of: vm)?.pause == .diskError
            ? .pausedByDiskError : .pausedByOperator
    }
}

extension RecordTransaction {
    /// Where the VMs of a host go, or would.
    func evacuation(of row: Int, restarts: Bool = false, reboots: Bool = false) -> EvacuationReport {
        let liveset = input.liveset
        var report = EvacuationReport()
        report.host = name(row)
        report.shutdownSeconds =
            record.settings.shutdownMigrationLimit + record.settings.stopGraceSeconds + 30
        report.heldVMs = record.vms.filter { $0.startOrders.contains { $0.host == row } }.map(\.name)
        report.isShuttingDown = isShuttingDown(row)
        report.isInMaintenance = record.isInMaintenance(row)
        // A host that has left can still be a member of the last view that it knows.
        report.isMember = liveset.members[row] != nil && !(row == liveset.own && liveset.phase == .left)
        report.outcomes = outcomes(on: row)
        let restarts = restarts || record.maintenance(of: row)?.restarts == true
        report.steps = Evacuation(of: row, self, restarts: restarts).steps.map { step in
            let next = record.vm(step.vm)?.startOrders.first { $0.arrival != nil }
            var line = EvacuationReport.Step(
                vm: step.vm,
                target: (next?.host ?? step.target).map(name),
                reason: next == nil ? step.reason : nil,
                isMoving: next != nil
            )
            if let vm = record.vm(step.vm), vm.startOrders.first?.host == row {
                line.isRestart = step.isRestart
                line.failure = vm.migration.failed?.cause.description
                if next == nil, !step.isRestart {
                    line.waitsFor = job(of: vm)?.message(percent: resyncPercent(of: vm))
                    line.isGivenUp = hasGivenUp(vm)
                }
            }
            return line
        }
        report.dutyObstacle = dutyObstacle(toStopping: row)
        report.dutyNotChecked = input.reports[row]?.facts?.storageDuty?.notChecked
        report.refusal = refusal(ofMaintenance: row, restarts: restarts, reboots: reboots)
        return report
    }

    private func outcomes(on row: Int) -> [String: String]? {
        guard let since = record.maintenance(of: row)?.wallSeconds else { return nil }
        var outcomes: [String: String] = [:]
        for line in record.history.entries where line.host == row && line.wallSeconds >= since {
            if line.kind == .stopped { outcomes[line.vm] = "was shut down" }
            if line.kind == .moved, let order = record.vm(line.vm)?.startOrders.first {
                outcomes[line.vm] = "has migrated to \(name(order.host))"
            }
        }
        return outcomes
    }

    /// Why the master's rules would refuse the maintenance; nil if they would not.
    private func refusal(ofMaintenance row: Int, restarts: Bool, reboots: Bool) -> String? {
        guard reboots || !record.isInMaintenance(row) else { return nil }
        guard input.liveset.poolState != .disabled else { return RequestRules.whileDisabled }
        var request = MaintenanceRequest(host: row, isOn: true)
        request.restarts = restarts
        request.rebootsFrom = reboots ? "" : nil
        let answer = RequestRules.answer(
            HostRequest(id: "", by: "", kind: request),
            self
        )
        return answer.isAccepted ? nil : answer.text
    }
}
