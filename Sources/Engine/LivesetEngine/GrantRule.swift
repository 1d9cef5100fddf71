import PoolModel

/// Decides when a host promises a peer a lease, and what its slot later states about that promise.
///
/// See [LEASE-M], [LEASE-A] and [DEAD-1] (c).
struct GrantRule {
    /// The giver's state in the step in which it composes the heartbeat ([TIME-4]).
    struct Giver: BitwiseCopyable {
        /// The host has adopted a view, and neither leaves nor fences itself.
        var isMember: Bool
        /// The host's newest good round is younger than the storage timeout Ts.
        var isStorageLive: Bool
        /// The host knows no newer view than the adopted one, and is not bound by an unpublished view that it
        /// has decided.
        var hasNewestView: Bool
        /// Writes of the giver's former incarnations can no longer land ([VIEW-3]).
        var isLateWriteWaitOver: Bool
        /// This run itself completed a good round after the late-write wait.
        var hadGoodAfterLateWriteWait: Bool

        /// Whether the host may grant at all.
        var mayGrant: Bool { isMember && isStorageLive && hasNewestView && isLateWriteWaitOver }

        /// Whether the host may say all-lost.
        var maySayAllLost: Bool {
            isMember && !isStorageLive && hasNewestView && hadGoodAfterLateWriteWait
        }
    }

    /// Whether a peer gets a grant, or why not.
    enum Answer: UInt8, BitwiseCopyable {
        case granted
        /// The peer does not ask, or not in this epoch.
        case notAsked
        /// The peer's newest sequence was answered already.
        case oldSequence
        /// This host's newest acknowledged slot does not vouch for the peer.
        case vouchUnwritten
        /// A slot without the vouch is in flight.
        case vouchTakenBack
    }

    /// Decides whether `record`'s host gets a grant now.
    ///
    /// The peer must ask in the same epoch, with a new sequence and an old round. The vouch must be on the
    /// disk, and no slot in flight may withdraw it.
    ///
    /// `vouched` is the number in this host's newest acknowledged slot. `underWay` is the number in the slot
    /// in flight, or nil if no slot is being written.
    static func answer(
        _ record: PeerRecord,
        in epoch: Epoch,
        vouched: IncarnationNumber,
        underWay: IncarnationNumber?,
        _ mutation: Mutation = Mutation()
    ) -> Answer {
        guard record.isRoundOld, record.wantsGrant, record.newest.number != .none else { return .notAsked }
        guard record.lastSequence > record.grantedSequence else { return .oldSequence }
        if mutation.grantOutsideView { return .granted }
        guard record.heartbeatEpoch == epoch || mutation.grantAcrossEpochs else { return .notAsked }
        if mutation.vouchUnwritten { return .granted }
        guard vouched == record.newest.number else { return .vouchUnwritten }
        return underWay == nil || underWay == record.newest.number ? .granted : .vouchTakenBack
    }

    /// The age that a slot states for the newest promise to a host that left the view.
    ///
    /// A run counts its own start as a promise to every host. A promise that is older than `horizon`, the
    /// pool's largest certainly-dead time D plus its largest majority lease Tm, keeps nobody alive and is not
    /// stated.
    static func statedAge(
        promisedAt: MonotonicInstant,
        startedAt: MonotonicInstant,
        horizon: TimeSpan,
        now: MonotonicInstant
    ) -> GrantAge {
        let age = now - max(promisedAt, startedAt)
        guard age <= horizon * Timing.clockStretch else { return .none }
        return GrantAge(milliseconds: UInt32(max(0, age.inMilliseconds)))
    }
}
