import DaemonAPI
import FailoverPlanner
package import ManagerAPI
package import PoolModel

extension ReportBuilder {
    /// Lists every host; `now` is boot clock time and `wallSeconds` is wall clock time.
    package func hosts(now: MonotonicInstant, wallSeconds: Int64) -> HostListReport {
        var report = HostListReport()
        report.hosts = liveset.hosts.indices.map { summary(of: $0, now, wallSeconds) }
        if let record { addLoads(to: &report.hosts, record) }
        report.hosts = liveset.rows.map { report.hosts[$0] }
        report.warnings = warnings()
        return report
    }

    private func addLoads(to hosts: inout [HostSummary], _ record: PoolRecord) {
        let transaction = transaction(record)
        for (row, host) in transaction.plannerHosts().enumerated() {
            hosts[row].isInMaintenance = record.isInMaintenance(row)
            hosts[row].settings = record.settings.hosts?[name(row)]?.texts
            hosts[row].obstacle = transaction.targetObstacle(row)?.reason
            hosts[row].freeMiB = max(0, host.freeMiB)
        }
        for vm in record.vms {
            for row in Set(vm.startOrders.map(\.host)) where hosts.indices.contains(row) {
                hosts[row].vmCount += 1
            }
        }
    }

    private func summary(of row: Int, _ now: MonotonicInstant, _ wallSeconds: Int64) -> HostSummary {
        var summary = HostSummary()
        summary.name = name(row)
        summary.isMaster = liveset.master == row
        guard let core = view.core else { return summary }
        let report = core.payloads[row]?.report
        let lastSign = core.lastSign(of: row)
        let isSilent = lastSign.map { row != liveset.own && now - $0 > ManagerReport.silence } ?? true
        summary.reportAgeMilliseconds = lastSign.map { (now - $0).nanoseconds / 1_000_000 }
        summary.facts = isSilent ? nil : report?.facts
        summary.state = state(of: row, summary.facts, isSilent: isSilent)
        summary.totalMiB = report?.totalMiB ?? 0
        if !isSilent, row != liveset.own, let lastSign, let beat = report?.beatWallSeconds {
            summary.clockAheadSeconds = beat - (wallSeconds - (now - lastSign).nanoseconds / 1_000_000_000)
        }
        return summary
    }

    /// The phase that the host reports, unless it is silent or the liveset contradicts it.
    private func state(of row: Int, _ facts: HostFacts?, isSilent: Bool) -> HostSummary.State {
        let isMember = liveset.members[row] != nil
        if facts?.phase == .joining, liveset.poolState == .disabled { return .disabled }
        let isStale = !isMember && facts?.phase == .member
        if let phase = facts?.phase, !isStale { return HostSummary.State(phase) }
        if isMember { return isSilent ? .silent : .member }
        return liveset.liveset.contains(row) ? .removed : .lost
    }
}
