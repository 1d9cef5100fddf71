import DaemonAPI
package import FailoverPlanner
package import ManagerAPI
import PoolModel

extension ReportBuilder {
    package func plan(_ outlook: PoolOutlook) -> PoolPlanReport {
        var report = PoolPlanReport()
        report.pool = outlook.pool
        report.answer = outlook.answer
        report.failuresToTolerate = record?.settings.failuresToTolerate
        report.failuresToTolerateNow = outlook.failuresToTolerate
        report.isOvercommitted = outlook.isOvercommitted
        report.allowsOvercommit = record?.settings.allowsOvercommit ?? false
        report.maintenance = (record?.maintenance ?? []).map(\.host).sorted().map(name)
        report.master = liveset.master.map(name)
        report.room = room
        report.warnings = warnings()
        return report
    }

    /// The planner's input, without its answer.
    package func presentPool() -> PoolPlanReport {
        var report = PoolPlanReport()
        guard let record else { return report }
        report.pool = SavedPool(
            expecting: record,
            liveset: liveset,
            reports: reports,
            silent: view.core?.silentHosts ?? []
        )
        report.failuresToTolerate = record.settings.failuresToTolerate
        report.failuresToTolerateNow = record.failuresToTolerateNow
        return report
    }

    package func evacuation(of row: Int, restarts: Bool = false, reboots: Bool = false) -> EvacuationReport? {
        record.map { transaction($0).evacuation(of: row, restarts: restarts, reboots: reboots) }
    }

    package var sequence: SequenceCommand.Report? {
        guard let running = record?.sequence, let progress = progress(of: running.request) else { return nil }
        return SequenceCommand.Report(running.request, by: running.by, progress: progress)
    }

    /// Nil until this host has read the pool record.
    package func progress(of request: any Request) -> RequestProgress? {
        guard view.hasReadAreas, let record else { return nil }
        return (request as? any MasterRequest)?.progress(transaction(record))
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
        report.isMember = liveset.members[row] != nil && !(row == liveset.own && liveset.phase == "left")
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
                line.failure = vm.failedMoves?.text
                if next == nil, !step.isRestart {
                    line.waitsFor = job(of: vm)?.description
                    line.isGivenUp = hasGivenUp(vm)
                }
                line.atShutdown = atShutdown(vm, from: row, target: next?.host ?? step.target)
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
        for line in record.ledger.entries where line.host == row && line.wallSeconds >= since {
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

    /// What a shutdown of its host would do to a VM that finds `target`, or none.
    private func atShutdown(_ vm: VMEntry, from row: Int, target: Int?) -> String {
        if vm.migratesAtShutdown, let target { return "migrates to \(name(target))" }
        let plan = plan([need(of: vm, barred: [row: "shuts down"])])
        guard vm.spec.policy?.onHostShutdown != .wait,
            let host = plan.placements[vm.name]
        else {
            return "is shut down, and starts again when \(name(row)) is back"
        }
        return "is shut down, and restarted on \(name(host.row))"
    }
}
