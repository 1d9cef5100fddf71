package import DaemonAPI
package import LivesetEngine
package import PoolModel

/// Whether a drill may be held now, and what it will do.
///
/// The rule is pure. The asking host applies it for the operator, and the drilled host again before it acts.
package struct DrillRule: Sendable {
    package var onStorageLoss = StorageLossPolicy.stay
    package var storageLossLimit = TimeSpan.forever
    /// The limits of `[policy]`; 0 for none.
    package var removalLimit = 0
    package var selfFenceLimit = 0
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
        let outlook = predict(fault, status)
        if let reason = weakness(host, status) ?? danger(fault, outlook, on: host, status) {
            throw AdminFailure(.wrongPhase, "no drill is held: \(reason)")
        }
        return outlook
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

    private func danger(
        _ fault: DrillFault,
        _ outlook: DrillOutlook,
        on host: HostIndex,
        _ status: EngineStatus
    )
        -> String?
    {
        let (name, peer) = (hosts[host.row], status.peers[host])
        if fault == .network, status.view.members.count < 3 {
            return "two members cannot tell whose network has failed; this drill needs three"
        }
        if fault == .daemon, crashLimit == 1 { return "with crash-limit = 1, \(name) would fence itself" }
        if fault == .storage, !outlook.resetsHost, storageLossLimit.inMilliseconds < outlook.faultMilliseconds
        {
            return "storage-loss-limit = \(storageLossLimit) would remove \(name) during the drill"
        }
        guard outlook.resetsHost else { return nil }
        if agents.contains(where: { $0.host == name && !$0.powersOn }) {
            return "a fence agent would leave \(name) switched off; set 'power-on = true' for its agents"
        }
        if removalLimit > 0, Int(peer.recentRemovals) + 1 >= removalLimit {
            return "\(name) would reach its removal-limit of \(removalLimit) and stay out of the pool"
        }
        if fault != .power, selfFenceLimit > 0, Int(peer.selfFences) + 1 >= selfFenceLimit {
            return "\(name) would reach its self-fence-limit of \(selfFenceLimit) and stay out of the pool"
        }
        return nil
    }

    private func predict(_ fault: DrillFault, _ status: EngineStatus) -> DrillOutlook {
        let timing = status.timing
        var outlook = DrillOutlook()
        func add(_ sight: DrillOutlook.Sight, _ earliest: TimeSpan, _ latest: TimeSpan) {
            let (from, to) = (earliest.inMilliseconds, latest.inMilliseconds)
            outlook.steps.append(.init(sight, earliestMilliseconds: from, latestMilliseconds: to))
        }
        func follow(_ kind: FailureKind, _ sights: [String: DrillOutlook.Sight]) {
            let timeline = FailureTimeline(kind, timing: timing, roundTime: DrillRule.roundTime)
            for step in timeline.steps {
                // A drill leaves the carrier up, so its partition has to settle ([FAULT-11]).
                let settling = kind == .network && step.clause != "Tn" ? timing.networkTimeout : .zero
                if let sight = sights[step.clause] { add(sight, step.earliest + settling, step.latest) }
            }
            outlook.resetsHost = true
            outlook.faultMilliseconds = ((timeline.restart?.latest ?? .zero) + timing.grace).inMilliseconds
        }
        let (interval, timeout) = (timing.roundInterval, timing.storageTimeout)
        switch fault {
        case .power: follow(.power, ["Tn": .unheard, "VIEW-2a": .removed, "DEAD-1": .certified])
        case .network: follow(.network, ["Tn": .unheard, "VIEW-2a": .removed, "DEAD-2": .certified])
        case .daemon: add(.heardAgain, .zero, timing.restartBudget)
        case .storage:
            add(.slotStill, timeout, timeout + interval * 2)
            guard onStorageLoss != .fence, status.view.members.count > 2 else {
                follow(.storage, ["DEAD-2": .certified])
                break
            }
            let length = timing.grace * 2
            outlook.faultMilliseconds = length.inMilliseconds
            add(.outlived, timing.grace + timing.watchdog, timing.grace + timing.watchdog)
            add(.slotBack, length - interval, length + interval * 3)
        }
        return outlook
    }
}
