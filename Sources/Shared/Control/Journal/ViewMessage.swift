import DaemonAPI
import LivesetEngine
import PoolModel

extension EventRecord {
    /// Announcements about views, certificates and the master.
    static func view(_ announcement: Announcement, _ context: AnnouncementContext) -> EventRecord {
        switch announcement {
        case .started(let number, let resumed):
            let how = resumed ? "resumes its membership after a daemon restart" : "starts"
            return EventRecord(
                .started,
                .info,
                "this host \(how), as incarnation \(number)",
                fields: context.fields(["INCARNATION": "\(number)"])
            )
        // XAPI also disarms a host for each clean shutdown, after it has moved the VMs away.
        case .phaseChanged(_, .unguarded) where context.isUnderXAPI:
            return EventRecord(
                .phaseChanged,
                .notice,
                "XAPI has disarmed this host, for a shutdown or to disable HA",
                fields: context.fields()
            )
        case .phaseChanged(let from, let to):
            return EventRecord(
                .phaseChanged,
                to == .unguarded ? .critical : .notice,
                "this host is \(ProtocolWords.of(to)) now, it was \(ProtocolWords.of(from))",
                fields: context.fields()
            )
        case .viewAdopted(let view):
            return adopted(view, context)
        case .proposing(let epoch, let host, let reason):
            return proposing(epoch, host, reason, context)
        case .ballotLost(let epoch):
            return EventRecord(
                .ballotLost,
                .info,
                "this host stops proposing view \(epoch): another host's proposal is ahead",
                fields: context.fields(["EPOCH": "\(epoch)"])
            )
        case .certified(let certificate):
            return certified(certificate, context)
        case .mastershipChanged(let acting, let epoch):
            let what = acting ? "acts as master from now on" : "no longer acts as master"
            return EventRecord(
                .mastershipChanged,
                .notice,
                "this host \(what), in view \(epoch)",
                fields: context.fields(["EPOCH": "\(epoch)"])
            )
        case .peerUnheard, .peerHeard, .peerSlotStale, .peerSlotFresh, .storageLost, .storageBack,
            .livingOnVouches,
            .livingOnAllLost, .livingOnMajority, .holdChanged, .netOKChanged, .waitingToJoin, .selfFence,
            .readBackMismatch,
            .watchdogRefused, .otherIncarnation, .formerEndForgiven, .quarantineGaveWay, .withdrawing,
            .isolated,
            .isolationEnded:
            preconditionFailure("only announcements about views come here")
        }
    }

    private static func adopted(_ view: View, _ context: AnnouncementContext) -> EventRecord {
        let master = view.master.map { context.name($0) } ?? "none"
        var message =
            "view \(view.epoch) adopted (\(ProtocolWords.of(view.state))): members"
            + " \(context.names(view.members)),"
            + " master \(master)"
        for host in view.removed {
            let entry = view.entries[host]
            let why = entry.reason.map { ProtocolWords.word($0) } ?? "no reason given"
            let standing = entry.reason == .left ? "leaving" : "left out and not certified dead yet"
            message += "; \(standing): \(context.name(host)), incarnation \(entry.number)"
            message += " (\(why), since view \(entry.removedIn))"
        }
        let liveset = view.members.union(view.removed)
        return EventRecord(
            .viewAdopted,
            .notice,
            message,
            fields: context.fields(["EPOCH": "\(view.epoch)", "LIVESET": context.names(liveset)])
        )
    }

    private static func proposing(
        _ epoch: Epoch,
        _ host: HostIndex?,
        _ reason: RemovalReason?,
        _ context: AnnouncementContext
    ) -> EventRecord {
        var fields = ["EPOCH": "\(epoch)"]
        guard let host else {
            return EventRecord(
                .proposing,
                .notice,
                "this host proposes view \(epoch)",
                fields: context.fields(fields)
            )
        }
        fields["PEER"] = context.name(host)
        guard let reason else {
            return EventRecord(
                .proposing,
                .notice,
                "this host proposes view \(epoch), with \(context.name(host))",
                fields: context.fields(fields)
            )
        }
        fields["REASON"] = ProtocolWords.word(reason)
        let times = "Tn = \(context.timing.networkTimeout), Ts = \(context.timing.storageTimeout)"
        return EventRecord(
            .proposing,
            reason == .left ? .notice : .warning,
            "this host proposes view \(epoch) without \(context.name(host)):"
                + " \(ProtocolWords.message(reason));"
                + " \(context.sight(of: host)); \(times)",
            fields: context.fields(fields)
        )
    }

    private static func certified(_ certificate: DeathCertificate, _ context: AnnouncementContext)
        -> EventRecord
    {
        let host = "\(context.name(certificate.host)) (incarnation \(certificate.number))"
        var why = CertificateWord(certificate.clause).reasonAndRule
        if certificate.clause == .leaseExpiry {
            let waited = certificate.issuedAt - certificate.evidenceFrom
            why = "no sign of life and no lease renewal for \(waited), D = \(certificate.bound) [DEAD-1]"
        }
        let removal =
            certificate.removedIn == .zero ? "" : ", left out by view \(certificate.removedIn),"
        // The first two texts are mild, because a host that goes into maintenance gets one of them.
        let end =
            switch certificate.clause {
            case .tombstone: "has left or stopped"
            case .carriedByView: "has left or is certified dead"
            case .leaseExpiry, .newBoot, .confirmedOff, .operatorConfirmed: "is certified dead"
            }
        let message = "\(host)\(removal) \(end): \(why)"
        let fields = [
            "PEER": context.name(certificate.host), "REASON": ProtocolWords.word(certificate.clause),
        ]
        return EventRecord(.certified, .notice, message, fields: context.fields(fields))
    }
}
