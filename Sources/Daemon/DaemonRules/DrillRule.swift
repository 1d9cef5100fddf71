package import DaemonAPI
package import LivesetEngine
package import PoolModel

/// Whether a drill may be held now, and what it will do.
///
/// The rule is pure. The asking host applies it for the operator, and the drilled host again before it acts.
package struct DrillRule: Sendable {
    /// The limits of `[policy]`; 0 for none.
    package var removalLimit = 0
    package var crashLimit = 0
    package var agents: [FenceAgent] = []
    private let hosts: [String]

    /// The duration of a round that the predictions allow for.
    private static let roundTime = TimeSpan.milliseconds(100)

    /// A rule for the pool with these host names.
    package init(hosts: [String]) { self.hosts = hosts }

    /// The prediction for `fault` on `host`, or why the drill is refused.
    package func outlook(_ fault: DrillFault, on host: HostIndex, _ status: EngineStatus)
        throws(AdminFailure) -> DrillOutlook
    {
        if let reason = weakness(host, status) ?? danger(fault, on: host, status) {
            throw AdminFailure(.wrongPhase, "no drill is held: \(reason)")
        }
        return predict(fault, status.timing)
    }

    /// Why this host, whose status this is, does not carry out `order`; nil if the order is meant for it now.
    package static func staleness(of order: DrillOrder, _ status: EngineStatus, wallSeconds: Int64) -> String?
    {
        if order.nonce != IncarnationReport(status.incarnation).nonce {
            return "its daemon has restarted since the drill was ordered"
        }
        if order.epoch != status.view.epoch.rawValue { return "the view has changed since it was ordered" }
        return wallSeconds > order.untilWallSeconds ? "the order arrived too late" : nil
    }

    /// A drill on top of another fault could stop more than one host.
    private func weakness(_ host: HostIndex, _ status: EngineStatus) -> String? {
        let members = status.view.members
        guard status.phase == .member, status.view.state == .active else {
            return "\(hosts[status.own.row]) is not a member of an armed pool; 'holdfast status' says why"
        }
        guard members.contains(host) else { return "\(hosts[host.row]) is not a member of the pool" }
        guard members.count > 1 else { return "\(hosts[host.row]) is the only member of the pool" }
        let repair = "wait until 'holdfast status' shows nothing missing"
        if let removed = status.liveset.subtracting(members).first {
            return "\(hosts[removed.row]) is removed and not yet certified dead; \(repair)"
        }
        for member in members {
            let (peer, isOwn) = (status.peers[member], member == status.own)
            let isWell =
                isOwn
                ? status.isStorageLive && !status.hold
                : peer.phase == .member && peer.isHeard && peer.isStorageLive
            if !isWell { return "\(hosts[member.row]) has a fault already; \(repair)" }
        }
        return nil
    }

    private func danger(_ fault: DrillFault, on host: HostIndex, _ status: EngineStatus) -> String? {
        let name = hosts[host.row]
        switch fault {
        case .daemon: return crashLimit == 1 ? "with crash-limit = 1, \(name) would fence itself" : nil
        case .power:
            if agents.contains(where: { $0.host == name && !$0.powersOn }) {
                return "a fence agent would leave \(name) switched off; set 'power-on = true' for its agents"
            }
            guard removalLimit > 0, Int(status.peers[host].recentRemovals) + 1 >= removalLimit else {
                return nil
            }
            return "\(name) would reach its removal-limit of \(removalLimit) and stay out of the pool"
        }
    }

    private func predict(_ fault: DrillFault, _ timing: Timing) -> DrillOutlook {
        var outlook = DrillOutlook()
        func add(_ sight: DrillOutlook.Sight, _ earliest: TimeSpan, _ latest: TimeSpan) {
            let (from, to) = (earliest.inMilliseconds, latest.inMilliseconds)
            outlook.steps.append(.init(sight, earliestMilliseconds: from, latestMilliseconds: to))
        }
        switch fault {
        case .daemon: add(.heardAgain, .zero, timing.restartBudget)
        case .power:
            let sights: [String: DrillOutlook.Sight] = [
                "Tn": .unheard, "VIEW-2a": .removed, "DEAD-1": .certified,
            ]
            for step in FailureTimeline(.power, timing: timing, roundTime: DrillRule.roundTime).steps {
                if let sight = sights[step.clause] { add(sight, step.earliest, step.latest) }
            }
        }
        return outlook
    }
}
