package import PoolModel

// The values that the exhaustive search exchanges with `CoreDeciders`.

/// The two ends of the victim's lease.
package struct VictimLease: BitwiseCopyable {
    /// What can extend the lease.
    package enum Proof: BitwiseCopyable {
        case round, grant, allLost
    }

    /// Until when the victim may run.
    package var until: MonotonicInstant
    /// The end without [LEASE-Q].
    package var baseEnd: MonotonicInstant

    package init(until: MonotonicInstant, baseEnd: MonotonicInstant) {
        (self.until, self.baseEnd) = (until, baseEnd)
    }
}

/// What decides whether a voucher grants.
package struct VoucherState: BitwiseCopyable {
    /// The voucher's newest good round is younger than the storage timeout Ts.
    package var isStorageLive: Bool
    /// Writes of the voucher's former incarnations can no longer land.
    package var isLateWriteWaitOver: Bool
    /// The voucher has adopted the view that leaves the victim out.
    package var hasAdoptedRemoval: Bool
    /// The voucher granted the newest sequence that it received.
    package var hasGrantedSequence: Bool
    /// The voucher's newest acknowledged slot vouches for the victim.
    package var isVouchAcknowledged: Bool
    /// Whether the slot that it is writing vouches for the victim; nil when it is writing none.
    package var slotUnderWayVouches: Bool?

    package init(
        isStorageLive: Bool,
        isLateWriteWaitOver: Bool,
        hasAdoptedRemoval: Bool,
        hasGrantedSequence: Bool,
        isVouchAcknowledged: Bool,
        slotUnderWayVouches: Bool?
    ) {
        self.isStorageLive = isStorageLive
        self.isLateWriteWaitOver = isLateWriteWaitOver
        self.hasAdoptedRemoval = hasAdoptedRemoval
        self.hasGrantedSequence = hasGrantedSequence
        self.isVouchAcknowledged = isVouchAcknowledged
        self.slotUnderWayVouches = slotUnderWayVouches
    }
}

/// The relevant fields of one version of the voucher's slot.
package struct VoucherSlot: BitwiseCopyable {
    /// The version of the slot, also used as the fingerprint of its bytes.
    package var sequence: UInt64
    /// The slot shows the epoch that leaves the victim out.
    package var showsRemoval: Bool
    /// The stated age of the newest promise to the victim.
    package var age: GrantAge

    package init(sequence: UInt64, showsRemoval: Bool, age: GrantAge) {
        self.sequence = sequence
        self.showsRemoval = showsRemoval
        self.age = age
    }
}

/// The part of the certifier's state that affects its decision about the victim.
package struct CertifierMemory: BitwiseCopyable {
    /// When the certifier first saw the current version of the victim's slot.
    package var victimSeenAt: MonotonicInstant
    /// What the victim's statefile slot held at `victimSeenAt`, as a version number.
    package var victimContent: UInt64
    /// When the certifier first saw the current version of the voucher's slot.
    package var voucherSeenAt: MonotonicInstant
    /// What the vouching host's statefile slot held at `voucherSeenAt`, as a version number.
    package var voucherContent: UInt64
    /// The newest version of the voucher's slot that it saw.
    package var voucherSlot: VoucherSlot
    /// The voucher's term of the evidence time E once it is known; `distantFuture` before.
    package var departure: MonotonicInstant
    /// When the certifier last composed a promise to the victim itself.
    package var promisedAt: MonotonicInstant
    /// When the certifier adopted the view that leaves the victim out; nil before.
    package var removalLearntAt: MonotonicInstant?
    /// When the certifier's good rounds last resumed after a gap longer than the storage timeout Ts.
    package var gapEndedAt: MonotonicInstant

    package init(
        victimSeenAt: MonotonicInstant,
        victimContent: UInt64,
        voucherSeenAt: MonotonicInstant,
        voucherContent: UInt64,
        voucherSlot: VoucherSlot,
        departure: MonotonicInstant,
        promisedAt: MonotonicInstant,
        removalLearntAt: MonotonicInstant?,
        gapEndedAt: MonotonicInstant
    ) {
        self.victimSeenAt = victimSeenAt
        self.victimContent = victimContent
        self.voucherSeenAt = voucherSeenAt
        self.voucherContent = voucherContent
        self.voucherSlot = voucherSlot
        self.departure = departure
        self.promisedAt = promisedAt
        self.removalLearntAt = removalLearntAt
        self.gapEndedAt = gapEndedAt
    }
}
