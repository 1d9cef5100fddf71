package import FailoverPlanner
package import ManagerAPI
package import ManagerCore
package import PoolModel

extension PoolFigures {
    /// The figures of `view`; nil unless this host is a member with a current record.
    ///
    /// Queries take the maximum over all hosts, so an old value would hide the right one.
    package init?(_ view: ManagerView, _ outlook: PoolOutlook?, now: MonotonicInstant) {
        guard let core = view.core, let record = core.newestRecord, let liveset = view.liveset,
            liveset.isMember,
            [view.readAt, view.daemonAnsweredAt].allSatisfy({
                $0.map { now - $0 <= ManagerReport.silence } == true
            })
        else { return nil }
        self.init()
        let silent = core.silentHosts
        hosts = liveset.hosts.enumerated().map { row, name in
            var host = Host(name: name)
            host.isInMaintenance = record.isInMaintenance(row)
            if let report = core.payloads[row]?.report, report.number == liveset.members[row],
                !silent.contains(row)
            {
                host.memoryMiB = (report.totalMiB, report.running.reduce(0) { $0 + $1.memoryMiB })
            }
            return host
        }
        let list = ReportBuilder(view).list()
        if hosts.indices.contains(liveset.own) {
            hosts[liveset.own].checks = ReportBuilder(view).ownCheckCounts
        }
        vms = list.vms
        unprotectedCount = list.unprotectedCount
        failuresTolerated = outlook?.answer.maxFailures
        failuresToTolerate = record.failuresToTolerateNow
        totals = record.history.totals ?? HistoryTotals()
    }
}
