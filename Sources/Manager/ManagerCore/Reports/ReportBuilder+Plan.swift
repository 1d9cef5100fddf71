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
        report.recordCapacity = recordCapacity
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
        var report = SequenceCommand.Report(running.request, by: running.by, progress: progress)
        report.unrebooted = running.request.steps.compactMap { $0.body as? MaintenanceRequest }.filter {
            $0.rebootsFrom != nil && $0.rebootsFrom == reports[$0.host]?.boot ?? $0.rebootsFrom
                && record?.maintenance(of: $0.host)?.rebootsFrom == nil
        }.map { name($0.host) }
        return report
    }

    /// Nil until this host has read the pool record.
    package func progress(of request: any Request) -> RequestProgress? {
        guard view.hasReadAreas, let record else { return nil }
        return (request as? any MasterRequest)?.progress(transaction(record))
    }
}
