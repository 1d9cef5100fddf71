import DaemonAPI
package import FailoverPlanner
package import ManagerAPI
import PoolModel

extension ReportBuilder {
    package func plan(_ outlook: PoolOutlook) -> PoolPlanReport {
        var report = PoolPlanReport()
        (report.pool, report.answer) = (outlook.pool, outlook.answer)
        report.failuresToTolerate = record?.settings.failuresToTolerate
        report.failuresToTolerateNow = outlook.failuresToTolerate
        report.isOvercommitted = outlook.isOvercommitted
        report.allowsOvercommit = record?.settings.allowsOvercommit ?? false
        report.maintenance = (record?.maintenance ?? []).map(\.host).sorted().map(name)
        report.master = liveset.master.map(name)
        report.warnings = warnings()
        return report
    }

    /// Where the VMs of a host go, or would.
    package func evacuation(of row: Int) -> EvacuationReport? {
        guard let record else { return nil }
        let transaction = transaction(record)
        var report = EvacuationReport()
        report.host = name(row)
        report.shutdownSeconds =
            record.settings.shutdownMigrationLimit + record.settings.stopGraceSeconds + 30
        report.heldVMs = record.vms.filter { $0.startOrders.contains { $0.host == row } }.map(\.name)
        report.isShuttingDown = transaction.isShuttingDown(row)
        report.isInMaintenance = record.isInMaintenance(row)
        report.isMember = liveset.members[row] != nil
        report.steps = Evacuation(of: row, transaction).steps.map { step in
            let next = record.vm(step.vm)?.startOrders.first { $0.arrival != nil }
            var line = EvacuationReport.Step(
                vm: step.vm,
                target: (next?.host ?? step.target).map(name),
                reason: next == nil ? step.reason : nil,
                isMoving: next != nil
            )
            if let vm = record.vm(step.vm), vm.startOrders.first?.host == row {
                line.atShutdown = atShutdown(vm, from: row, target: next?.host ?? step.target, transaction)
            }
            return line
        }
        report.refusal = refusal(ofMaintenance: row, record)
        return report
    }

    /// Why the master's rules would refuse the maintenance; nil if they would not.
    private func refusal(ofMaintenance row: Int, _ record: PoolRecord) -> String? {
        guard !record.isInMaintenance(row) else { return nil }
        guard liveset.poolState != .disabled else { return RequestRules.whileDisabled }
        let request = MaintenanceRequest(host: row, isOn: true)
        let answer = RequestRules.answer(
            HostRequest(id: "", by: "", kind: .maintenance(request)),
            transaction(record)
        )
        return answer.isAccepted ? nil : answer.text
    }
}
