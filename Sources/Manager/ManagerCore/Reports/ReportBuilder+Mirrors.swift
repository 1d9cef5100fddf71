import DaemonAPI
import Health
import ManagerAPI

extension ReportBuilder {
    func report(of mirror: DiskMirror, usedBy vm: VMEntry?) -> MirrorReport {
        let status = MirrorStatus(mirror, reports: reports, hosts: liveset.hosts)
        var report = MirrorReport(mirror)
        (report.vm, report.isUsed) = (vm?.name ?? mirror.vm, vm != nil)
        (report.state, report.note) = (status.state, status.words)
        let silent = muteHosts.union(view.core?.silentHosts ?? []).map(name)
        if let host = mirror.hosts.first(where: silent.contains),
            [.current, .resyncing].contains(report.state)
        {
            (report.state, report.note) = (.degraded, "\(host) does not report")
        }
        if report.state == .resyncing {
            (report.resyncPercent, report.resyncMinutesLeft) = (status.resyncPercent, status.minutesLeft)
        }
        report.copies = mirror.hosts.map { host in
            var copy = MirrorReport.Copy(host: host)
            let side = status.sides[host]
            (copy.obstacle, copy.isInUse) = (
                status.obstacle(on: host)?.description, side?.device.isPrimary == true
            )
            (copy.equalAt, copy.usedAt) = (side?.equalAt, side?.usedAt)
            return copy
        }
        return report
    }

    /// The condition of the VM's worst mirror; nil if all are current.
    func mirrorCondition(of vm: VMEntry, _ record: PoolRecord) -> Condition? {
        let all = record.mirrors(of: vm).map { report(of: $0, usedBy: vm) }
        let codes: [(MirrorReport.State, Condition.Code)] = [
            (.split, .mirrorSplit), (.degraded, .mirrorDegraded), (.resyncing, .mirrorResync),
        ]
        for (state, code) in codes {
            guard let mirror = all.first(where: { $0.state == state }) else { continue }
            let resting = record.maintenance?.map { name($0.host) }.first(
                where: mirror.copies.map(\.host).contains
            )
            if let resting, state == .degraded,
                mirror.copies.contains(where: { $0.host != resting && $0.obstacle == nil })
            {
                return vm.condition(.vmAtRiskForWork, ["place": resting])
            }
            return vm.condition(code, ["disk": mirror.device, "reason": mirror.note])
        }
        return nil
    }
}
