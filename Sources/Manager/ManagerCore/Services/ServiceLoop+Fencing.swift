import DaemonAPI
import ManagerAPI
import PoolModel

// What the service loop does about lost hosts: it switches them off, and frees their disk locks.
extension ServiceLoop {
    /// Steps both deciders with one answer of the daemon, and returns whether to ask again soon.
    func fenceLostHosts() -> Bool {
        if exchange(&reported.changeCount, with: seen.view.changeCount) != seen.view.changeCount {
            readReports()
        }
        let members = seen.view.liveset?.members
        let isAnyOut = reported.rowsWithClients.contains { members?[$0] == nil }
        let awaitsLocks = locks.hasRetries || isAnyOut && !seen.view.isIdle
        guard !settings.agents.isEmpty || isAnyOut || locks.hasRetries else { return awaitsLocks }
        let incarnations: IncarnationsReport
        do throws(DaemonFailure) { incarnations = try daemon.incarnations() } catch {
            seen.incarnationsError = error.description
            return agents.isBusy || awaitsLocks
        }
        seen.now = work.now()
        seen.incarnationsError = nil
        step(.incarnationsSeen(incarnations))
        var alerts: [PoolAlert] = []
        orders += locks.due(incarnations, reported.reports, now: seen.now, into: &alerts).map {
            .begin(.takeOver($0))
        }
        orders += alerts.map { .announce($0) }
        return agents.isBusy || awaitsLocks
            || !settings.agents.isEmpty && incarnations.isUnsettled(at: seen.now)
    }

    /// Derives what both deciders need from the hosts' reports.
    private func readReports() {
        reported.reports = seen.view.reports
        reported.rowsWithClients = reported.reports.filter { !$0.value.diskClients.isEmpty }.map { $0.key }
        for trust in Set(reported.reports.values.compactMap { $0.facts?.agentTrust })
        where trust != agents.trust {
            step(.trustSeen(trust))
        }
        step(.sparing(Set(seen.view.hostsUnderTest)))
    }

    func step(_ event: FenceAgentDecider.Event) {
        var due: [AgentOrder] = []
        agents.step(event, now: work.now(), into: &due)
        for order in due {
            switch order {
            case .call(let call):
                if call.action == .off || call.action == .on {
                    log.notice(
                        "\(call.agent.name) is asked to switch \(call.agent.host) \(call.action.rawValue)"
                    )
                }
                work.begin(.agent(call))
            case .cancel(let id): work.cancel(call: id)
            case .confirm(let proof):
                do throws(DaemonFailure) { try daemon.confirm(proof) } catch {
                    log.info("the daemon did not take the proof that \(proof.host) is off: \(error)")
                }
            case .log(let alert): orders.append(.announce(alert))
            }
        }
    }
}

extension ManagerView {
    /// The hosts that are empty, and in maintenance for a verification of their fence agents.
    package var hostsUnderTest: [String] {
        guard let record = core?.newestRecord else { return [] }
        return (record.maintenance ?? []).filter { entry in
            entry.staysMember && !entry.isOver && hosts.indices.contains(entry.host)
                && !record.vms.contains { $0.startOrders.contains { $0.host == entry.host } }
                && core?.payloads[entry.host]?.report.running.isEmpty == true
        }.map { hosts[$0.host] }
    }
}
