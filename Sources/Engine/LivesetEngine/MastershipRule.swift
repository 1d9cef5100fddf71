import PoolModel

/// Whether this host acts as master ([VIEW-6]).
struct MastershipRule: BitwiseCopyable {
    /// When the first good round with the epoch in this host's slot completed; a gap over the storage
    /// timeout Ts resets it.
    private var publishedAt = MonotonicInstant.distantPast
    private var publishedEpoch = Epoch.zero
    private var lastGoodRound = MonotonicInstant.distantPast
    /// Whether this host acted as master at the last evaluation.
    private(set) var isActing = false
    /// The clauses reached so far.
    private(set) var reached = ClauseSet()

    /// Records a good round whose slot showed `epoch`.
    mutating func applyRound(
        showing epoch: Epoch,
        at now: MonotonicInstant,
        timing: Timing,
        _ mutation: Mutation = Mutation()
    ) {
        let isGap = now - lastGoodRound > timing.storageTimeout && !mutation.masterThroughGaps
        if isGap && epoch == publishedEpoch { reached.insert(.view6GapAnew) }
        if epoch != publishedEpoch || isGap {
            publishedEpoch = epoch
            publishedAt = now
        }
        lastGoodRound = now
    }

    /// Restarts publication, because this host's slot did not read back as written.
    mutating func unpublish() {
        if publishedEpoch != .zero { reached.insert(.view6WentBack) }
        publishedEpoch = .zero
    }

    /// Re-evaluates whether this host acts as master.
    ///
    /// `mayAct` combines all conditions that concern only this host.
    @inline(__always)
    mutating func judge(
        mayAct: Bool,
        view: View,
        own: HostIndex,
        peers: [PeerRecord],
        largestD: TimeSpan,
        restartTerm: TimeSpan = .zero,
        now: MonotonicInstant,
        _ mutation: Mutation = Mutation()
    ) -> Bool {
        isActing =
            mayAct
            && othersAreBehindUs(
                view: view,
                own: own,
                peers: peers,
                largestD: largestD,
                restartTerm: restartTerm,
                now: now,
                mutation
            )
        if mutation.masterAtOnce { isActing = mayAct }
        if mayAct && !isActing { reached.insert(.view6Waits) }
        return isActing
    }

    /// Whether no other host can still act under an older view.
    @inline(__always)
    private mutating func othersAreBehindUs(
        view: View,
        own: HostIndex,
        peers: [PeerRecord],
        largestD: TimeSpan,
        restartTerm: TimeSpan,
        now: MonotonicInstant,
        _ mutation: Mutation
    ) -> Bool {
        for host in view.entries.hosts(where: { $0.standing != .absent }) where host != own {
            let record = peers[host.row]
            let number = view.entries[host].number
            if record.isCertified(number) {
                reached.insert(.view6ByCertificate)
                continue
            }
            if record.newest.number >= number && record.shownEpoch >= view.epoch {
                reached.insert(.view6ByEpoch)
                continue
            }
            var bound = CertificateRule.bound(record, number: number, largestD: largestD)
            if view.restarting == host { bound = bound + restartTerm }
            if mutation.masterAfterGraceAndW { bound = record.slot.grace + record.slot.watchdog }
            if publishedEpoch == view.epoch && now - publishedAt >= bound {
                reached.insert(.view6ByTime)
                continue
            }
            return false
        }
        return true
    }
}

extension MastershipRule: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&publishedAt)
        coder.code(&publishedEpoch)
        coder.code(&lastGoodRound)
        coder.code(&isActing)
    }
}
