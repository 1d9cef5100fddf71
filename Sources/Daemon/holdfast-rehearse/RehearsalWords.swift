import Control
import DaemonAPI
import DaemonRuntime
import LivesetEngine
import PoolModel

/// Turns what the rehearsal's engine announces into what an armed pool would have done.
enum RehearsalWords {
    /// A decision, and the incarnation that it is about if it happens once for each.
    typealias Finding = (decision: RehearsalDecision, number: IncarnationNumber?)

    static func findings(_ announcement: Announcement, _ context: AnnouncementContext) -> [Finding] {
        let own = context.name(context.own)
        func kept(_ kind: RehearsalDecision.Kind, _ sentence: String) -> [Finding] {
            [(RehearsalDecision(kind, host: own, sentence: "would have kept " + sentence), nil)]
        }
        switch announcement {
        case .viewAdopted(let view):
            return context.hosts.indices.compactMap { removal(of: HostIndex($0), in: view, context) }
        case .certified(let certificate):
            guard context.status?.peers[certificate.host].phase != .left else { return [] }
            let name = context.name(certificate.host)
            let proof = EventRecord(announcement, in: context).sentence
            let sentence = "would have restarted the VMs of \(name) on other hosts, because \(proof)"
            return [(RehearsalDecision(.restart, host: name, sentence: sentence), certificate.number)]
        case .livingOnVouches:
            return kept(.vouched, "\(own) running without its statefile, because its peers vouch for it")
        case .livingOnAllLost:
            return kept(.allLost, "every host running, because all of them have lost the statefile")
        case .livingOnMajority(let partners, _):
            let names = context.names(partners)
            return kept(.majority, "\(own) running without its statefile, in a majority with \(names)")
        case .holdChanged(true):
            return kept(.hold, "every host running, because no host hears another")
        case .phaseChanged, .proposing, .ballotLost, .peerUnheard, .peerHeard, .peerSlotStale, .peerSlotFresh,
            .storageLost, .storageBack, .holdChanged, .netOKChanged, .mastershipChanged, .waitingToJoin,
            .started,
            .selfFence, .readBackMismatch, .watchdogRefused, .otherLife, .formerEndForgiven, .holdOutGaveWay,
            .withdrawing, .isolated, .isolationEnded:
            return []
        }
    }

    private static func removal(of host: HostIndex, in view: View, _ context: AnnouncementContext) -> Finding?
    {
        let entry = view.entries[host]
        guard host != context.own, entry.standing != .member, entry.removedIn == view.epoch,
            let reason = entry.reason, reason != .left
        else { return nil }
        var why = ProtocolWords.sentence(reason)
        if reason == .knownDead, let peer = context.status?.peers[host], peer.phase == .fenced,
            let own = peer.lastFence
        {
            why = ProtocolWords.sentence(own)
        }
        let name = context.name(host)
        let sentence = "would have fenced \(name), because \(why); \(context.sight(of: host))"
        return (RehearsalDecision(.fence, host: name, sentence: sentence), entry.number)
    }

    static func reset(of host: String, for reason: SelfFenceReason) -> RehearsalDecision {
        let kind: RehearsalDecision.Kind =
            switch reason {
            case .leaseExpired: .leaseEnded
            case .removedFromView, .operatorRequest: .removedItself
            case .stalledFeed, .watchdogUnavailable, .crashLoop, .toolstackFailed: .watchdog
            }
        let sentence = "would have fenced \(host), because \(ProtocolWords.sentence(reason))"
        return RehearsalDecision(kind, host: host, sentence: sentence)
    }

    static func reset(of host: String, unfedFor span: TimeSpan, timeout: TimeSpan) -> RehearsalDecision {
        let sentence =
            "would have fenced \(host), because its watchdog was not fed for \(span), W = \(timeout)"
        return RehearsalDecision(.watchdog, host: host, sentence: sentence)
    }

    /// What a host that resets itself could still hear and reach.
    static func senses(_ status: EngineStatus, hosts: [String]) -> String {
        let unheard = status.view.members.filter { !status.peers[$0].isHeard }.map { hosts[$0.row] }
        let network =
            unheard.isEmpty ? "hears every member" : "does not hear \(unheard.joined(separator: ", "))"
        return "; it \(network), and \(status.isStorageLive ? "reaches" : "does not reach") the statefile"
    }

    static func resumed(_ host: String) -> RehearsalDecision {
        let sentence = "would have kept \(host) running, because its daemon was back in time"
        return RehearsalDecision(.resumed, host: host, sentence: sentence)
    }
}

extension RehearsalTally {
    /// Keeps the worst moments that `status`, of a member, shows.
    mutating func measure(_ status: EngineStatus, hosts: [String], wallSeconds: Int64) {
        let timing = status.timing
        if let round = status.lastGoodRound {
            storage.worsen(status.takenAt - round - timing.roundInterval, wallSeconds)
        }
        for host in status.view.members where host != status.own {
            // Only a peer that still writes its slot shows that the silence is the network's.
            let peer = status.peers[host]
            guard peer.phase == .member, status.view.includes(host, peer.incarnation.number),
                let heard = peer.lastHeartbeat, let written = peer.lastSlotChange
            else { continue }
            network.worsen(written - heard - timing.heartbeatInterval, wallSeconds, peer: hosts[host.row])
        }
    }
}

extension RehearsalTally.Moment {
    mutating func worsen(_ span: TimeSpan, _ wallSeconds: Int64, peer: String? = nil) {
        guard span.inMilliseconds > milliseconds else { return }
        self = Self(milliseconds: span.inMilliseconds, wallSeconds: wallSeconds, peer: peer)
    }
}
