import DaemonAPI
import LivesetEngine
import PoolModel

extension EventRecord {
    /// What an unheard host has made known about its end.
    private static func notice(of host: HostIndex, _ context: AnnouncementContext) -> String {
        guard let peer = context.status?.peers[host] else { return "" }
        if peer.gaveNotice {
            return
                "; it gave notice of a self-fence, so the pool waits only \(context.timing.noticeTimeout) [FAULT-10]"
        }
        return peer.hasNoLinks ? "; its slot says that all its links are down [FAULT-11]" : ""
    }

    /// Announcements about who is heard and seen.
    static func sight(_ announcement: Announcement, _ context: AnnouncementContext) -> EventRecord {
        func record(_ kind: EventKind, _ level: EventLevel, _ host: HostIndex, _ message: String)
            -> EventRecord
        {
            EventRecord(
                kind,
                level,
                "\(context.name(host)) \(message)",
                fields: context.fields(["PEER": context.name(host)])
            )
        }
        /// The log level for the silence of `host`; it is expected from a host that has left or was removed.
        func silence(of host: HostIndex) -> EventLevel {
            let hasLeft = context.status?.peers[host].phase.isTombstone == true
            return hasLeft || RowNames(context.hosts).isVacant(host) ? .info : .warning
        }
        switch announcement {
        case .peerUnheard(let host, let last):
            let other =
                context.status.map { ", slot last changed \(context.ago($0.peers[host].lastSlotChange))" }
                ?? ""
            return record(
                .peerUnheard,
                silence(of: host),
                host,
                "is unheard: last heartbeat \(context.ago(last)) (Tn ="
                    + " \(context.timing.networkTimeout))\(other)\(notice(of: host, context))"
            )
        case .peerHeard(let host):
            return record(.peerHeard, .notice, host, "is heard again")
        case .peerSlotStale(let host, let last):
            let limit = context.timing.storageTimeout + context.timing.roundInterval
            let other =
                context.status.map { ", last heartbeat \(context.ago($0.peers[host].lastHeartbeat))" } ?? ""
            return record(
                .peerSlotStale,
                silence(of: host),
                host,
                "does not write its slot: last change \(context.ago(last)) (Ts + r = \(limit))\(other)"
            )
        case .peerSlotFresh(let host):
            return record(.peerSlotFresh, .notice, host, "writes its slot again")
        case .holdChanged(let isHeld):
            let message =
                isHeld
                ? "hold: no two hosts hear each other, so only the statefile shows who is alive, and no host"
                    + " is removed for the partition [FAULT-3]; repair the heartbeat networks: losing the"
                    + " storage as well stops hosts"
                : "the hold is over: hosts hear each other again [FAULT-3]"
            return EventRecord(.holdChanged, isHeld ? .error : .notice, message, fields: context.fields())
        case .netOKChanged(let isOK):
            let message =
                isOK
                ? "the links of this host's heartbeat networks work again (netOK)"
                : "a link or ping target of this host's heartbeat networks is down (netOK false): this host"
                    + " would lose in a partition; check cables and switch ports of the configured interfaces"
            return EventRecord(.netOKChanged, isOK ? .notice : .warning, message, fields: context.fields())
        case .started, .phaseChanged, .viewAdopted, .proposing, .ballotLost, .certified, .storageLost,
            .storageBack,
            .livingOnVouches, .livingOnAllLost, .livingOnMajority, .mastershipChanged, .waitingToJoin,
            .selfFence,
            .readBackMismatch,
            .watchdogRefused, .otherIncarnation, .formerEndForgiven, .quarantineGaveWay, .withdrawing,
            .isolated,
            .isolationEnded:
            preconditionFailure("only announcements about sight come here")
        }
    }

    /// Describes the loss of the statefile; only an armed host is fenced for it.
    private static func lost(
        _ last: MonotonicInstant,
        _ left: String,
        _ context: AnnouncementContext
    ) -> EventRecord {
        let isArmed = context.status.map { $0.watchdog != nil } ?? true
        let consequence =
            isArmed
            ? "\(left); this host fences itself when the lease ends, unless the statefile or peers renew it"
            : "; this host is not armed and is not fenced for it; it cannot join before the statefile is back"
        return EventRecord(
            .storageLost,
            isArmed ? .error : .warning,
            "the statefile is lost: last good statefile access \(context.ago(last)) (Ts ="
                + " \(context.timing.storageTimeout), grace G = \(context.timing.grace))\(consequence); check the"
                + " path to the storage",
            fields: context.fields(["REASON": "storage-lost"])
        )
    }

    /// Announcements about this host's statefile access and the basis of its lease.
    static func storage(_ announcement: Announcement, _ context: AnnouncementContext) -> EventRecord {
        let left = context.leaseLeft.map { "; the lease has \($0) left" } ?? ""
        switch announcement {
        case .storageLost(let last):
            return lost(last, left, context)
        case .storageBack:
            return EventRecord(
                .storageBack,
                .notice,
                "the statefile is back: this host can write and read it again [LEASE-1]",
                fields: context.fields()
            )
        case .livingOnVouches:
            return EventRecord(
                .livingOnVouches,
                .error,
                "this host has lost the statefile and depends on other hosts to renew its lease [LEASE-M]\(left)",
                fields: context.fields()
            )
        case .livingOnAllLost where context.members?.count == 1:
            return EventRecord(
                .livingOnAllLost,
                .info,
                "this host is the only member, so it renews its lease by itself [LEASE-A]",
                fields: context.fields()
            )
        case .livingOnAllLost:
            return EventRecord(
                .livingOnAllLost,
                .error,
                "every member has lost the statefile; hosts keep running because all hear each other"
                    + " [LEASE-A]\(left); do not restart daemons or pull network cables until the storage is back",
                fields: context.fields()
            )
        case .livingOnMajority(let partners, let end):
            return EventRecord(
                .livingOnMajority,
                .error,
                "storage is away; this host lives on with \(context.names(partners)) for another"
                    + " \(max(0, (end - context.now).inMilliseconds) / 1000) s [LEASE-Q]; it fences itself then,"
                    + " unless the storage is back; do not restart daemons or pull network cables meanwhile",
                fields: context.fields()
            )
        case .readBackMismatch(let doubt):
            return EventRecord(
                .readBackMismatch,
                .error,
                DoubtMessage.of(doubt, names: context.names, timing: context.timing) + left,
                fields: context.fields(["REASON": "read-back"])
            )
        case .started, .phaseChanged, .viewAdopted, .proposing, .ballotLost, .certified, .peerUnheard,
            .peerHeard,
            .peerSlotStale, .peerSlotFresh, .holdChanged, .netOKChanged, .mastershipChanged, .waitingToJoin,
            .selfFence,
            .watchdogRefused, .otherIncarnation, .formerEndForgiven, .quarantineGaveWay, .withdrawing,
            .isolated,
            .isolationEnded:
            preconditionFailure("only announcements about storage come here")
        }
    }
}
