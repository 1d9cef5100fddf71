package import ManagerAPI
import ManagerCore
import PoolModel

/// Faults of standby hosts, and the oracle STANDBY for what the pool says about them (decision 0330).
extension World {
    /// How long the pool may take to notice a broken standby: the bound of 90 s.
    private var checkInterval: Int64 { TimeSpan.seconds(90).nanoseconds }

    func breakStandby(_ fault: ManagerFault, on host: SimulatedHost) {
        switch fault {
        case .copyShare:
            // A mount does not change under a running guest. The copy is from before the last reports.
            guard host.hypervisor?.running.isEmpty != false, host.standby.copy == nil else { return }
            var reported: [String: Int64] = [:]
            for case .payload(_, let payload) in disk.areas {
                reported.merge(payload.report.progress?.counters ?? [:], uniquingKeysWith: max)
            }
            host.standby.copy = (reported.mapValues { $0 - 1 }, time)
        case .breakBridge: host.standby.deadBridgeSince = host.standby.deadBridgeSince ?? time
        case .breakStarts: host.standby.startsFailSince = host.standby.startsFailSince ?? time
        case .hangChecks: host.standby.hungSince = host.standby.hungSince ?? time
        default:
            guard host.standby.brokenSince != nil || host.standby.hungSince != nil else { return }
            host.standby = StandbyFaults(answeredAt: host.standby.answeredAt)
        }
        host.hypervisor?.standby.hasChanged = true
        outages.standbyChangedAt = time
        requests.promise = nil
    }

    /// Whether the checks have had one interval since a standby was last broken or repaired.
    var areChecksCurrent: Bool { outages.standbyChangedAt.map { time - $0 > checkInterval } ?? true }

    /// The protection of each VM that runs, as `vm list` shows it on this host.
    package func protections(on row: Int) -> [String: Protection] {
        let vms = (hosts[row].manager?.loop.publishedView).map { ReportBuilder($0).list().vms } ?? []
        return vms.reduce(into: [:]) { $0[$1.name] = $1.protection }
    }

    /// Whether the present manager of this host has completed a reading of the record areas.
    package func hasReadReports(on row: Int) -> Bool { hosts[row].manager?.loop.publishedView.readAt != nil }

    /// A VM is called protected only if another host is sound, and has been checked.
    func checkProtection(on host: SimulatedHost) {
        guard outages.standbyChangedAt != nil, areChecksCurrent, host.phase == .member,
            time - outages.protectionJudgedAt > 5_000_000_000,
            hosts.contains(where: { $0.standby.brokenSince != nil || $0.standby.hungSince != nil })
        else { return }
        outages.protectionJudgedAt = time
        guard isCalm(on: host), let record = host.manager?.loop.publishedView.record else { return }
        for (name, protection) in protections(on: host.index.row) where protection == .protected {
            guard let vm = record.vm(name), let own = vm.startOrders.first?.host,
                // A VM that was started on the copy, or has no counter yet, has nothing to compare with.
                hosts[own].standby.copy == nil, vm.storage.homes?.host == own
            else { continue }
            let isSound = hosts.contains { other in
                // A manager that restarts gets `startLimit` for its first results.
                let hasRestarted = other.hypervisor?.standby.begunAt.map {
                    other.now - $0 < CheckTimes.startLimit + .seconds(10)
                }
                return other.index.row != own
                    && (other.standby.brokenSince == nil && other.standby.hungSince == nil
                        || other.standby.hungSince != nil && hasRestarted != false)
            }
            if !isSound {
                broken("STANDBY", "\(host.index) calls \(name) protected, and no standby is sound")
            }
        }
    }

    /// What a calm pool has said of the VMs of a host that dies now.
    ///
    /// Returns the VMs that must come back on their current disk, and be reachable.
    func judgeStandbys(atDeathOf victim: SimulatedHost, _ forecast: HostLossReport) -> Set<String> {
        guard outages.standbyChangedAt != nil, !requests.hasRules, victim.standby.copy == nil else {
            return []
        }
        if usedMirrors.isEmpty, hosts.allSatisfy({ $0.standby.brokenSince == nil }),
            hosts.count(where: { $0.phase == .member }) > 1,
            hosts.contains(where: { $0.standby.hungSince != nil }),
            let loss = forecast.losses.first(where: { loss in
                loss.isProtected
                    && newestRecord?.vm(loss.vm).map {
                        $0.preconditions.holds.isEmpty && $0.health.suspicion == nil
                    } == true
            })
        {
            broken("STANDBY", "\(loss.vm) would stay down, although checks are only unknown: \(loss.reason)")
        }
        return Set(protections(on: victim.index.row).filter { $0.value == .protected }.keys)
    }
}
