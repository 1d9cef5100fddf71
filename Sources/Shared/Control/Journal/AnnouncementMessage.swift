import DaemonAPI
package import LivesetEngine
import PoolModel

extension EventRecord {
    /// Puts an announcement of the engine into words, with the figures behind it.
    package init(_ announcement: Announcement, in context: AnnouncementContext) {
        switch announcement {
        case .started, .phaseChanged, .viewAdopted, .proposing, .ballotLost, .certified, .mastershipChanged:
            self = EventRecord.view(announcement, context)
        case .peerUnheard, .peerHeard, .peerSlotStale, .peerSlotFresh, .holdChanged, .netOKChanged:
            self = EventRecord.sight(announcement, context)
        case .storageLost, .storageBack, .livingOnVouches, .livingOnAllLost, .livingOnMajority,
            .readBackMismatch:
            self = EventRecord.storage(announcement, context)
        case .waitingToJoin(let obstacle, let hosts):
            let names = context.names(hosts)
            let fields = context.fields(["REASON": ProtocolWords.word(obstacle)])
            let message = JoinMessage.of(obstacle, names: names, isUnderXAPI: context.isUnderXAPI)
            self.init(.waitingToJoin, .warning, message, fields: fields)
        case .selfFence(let reason, let figures):
            self = EventRecord.selfFence(reason, figures, context)
        case .otherIncarnation(let other):
            self.init(
                .otherIncarnation,
                .error,
                JoinMessage.otherIncarnation(other),
                fields: context.fields(["REASON": "other-incarnation"])
            )
        case .formerEndForgiven:
            self.init(
                .quarantined,
                .info,
                "this host's last incarnation ended together with the whole pool: that does not count towards its"
                    + " removal-limit and self-fence-limit",
                fields: context.fields()
            )
        case .withdrawing(let reason):
            let cause =
                reason == .leaseExpired ? "has lost the statefile and its peers" : "was removed from the pool"
            self.init(
                .withdrawn,
                .warning,
                "this host \(cause), but it runs no VM of the pool: it is not reset, and joins again when"
                    + " it can [LEAVE-5]",
                fields: context.fields()
            )
        case .isolated(let end, let isEmpty):
            self = EventRecord.isolated(until: end, isEmpty: isEmpty, context)
        case .isolationEnded(let length): self = EventRecord.isolationEnded(after: length, context)
        case .quarantineGaveWay:
            self.init(
                .quarantined,
                .warning,
                "this host was quarantined, but joins anyway: no member of the pool has shown a sign of life for"
                    + " D = \(context.timing.certainlyDead)",
                fields: context.fields()
            )
        case .watchdogRefused(let readBack):
            let asked = context.timing.watchdog
            self.init(
                .watchdogRefused,
                .error,
                "the watchdog set \(readBack) as its timeout instead of \(asked), which makes D larger than"
                    + " the pool allows; this host does not join; use a driver that accepts \(asked), or"
                    + " slower times for the pool",
                fields: context.fields(["REASON": "watchdog"])
            )
        }
    }

    private static func isolated(until end: MonotonicInstant, isEmpty: Bool, _ context: AnnouncementContext)
        -> EventRecord
    {
        guard !isEmpty else {
            let message =
                "this host has lost the statefile and its peers; it runs no VM of the pool, so it waits with an"
                + " open gate [GATE-6]"
            return EventRecord(.isolated, .warning, message, fields: context.fields())
        }
        let message =
            "this host has lost the statefile and its peers, and its gate is closed: its VMs run, without disks"
            + " and network; it resets in \(Int((end - context.now).inSeconds)) s, or when it learns that the pool"
            + " has removed it [GATE-2]"
        return EventRecord(.isolated, .error, message, fields: context.fields())
    }

    private static func isolationEnded(after length: TimeSpan, _ context: AnnouncementContext) -> EventRecord
    {
        let message =
            "this host was cut off for \(Int(length.inSeconds)) s, and is still a member: its gate is open again,"
            + " and its VMs go on [GATE-3]"
        return EventRecord(.isolationEnded, .notice, message, fields: context.fields())
    }

    private static func selfFence(
        _ reason: SelfFenceReason,
        _ figures: FenceFigures,
        _ context: AnnouncementContext
    ) -> EventRecord {
        let message =
            "this host stops itself: \(ProtocolWords.message(reason)); view \(figures.epoch),"
            + " \(context.leaseEnd(figures.leaseEnd)), last good statefile access"
            + " \(context.ago(figures.lastGoodRound)),"
            + " last peer renewal \(context.ago(figures.lastGrant)), grace G = \(context.timing.grace),"
            + " heard: \(context.names(figures.heard)), members: \(context.names(figures.members))"
        let fields = ["REASON": ProtocolWords.word(reason), "EPOCH": "\(figures.epoch)"]
        return EventRecord(.selfFence, .critical, message, fields: context.fields(fields))
    }
}
