import PoolModel

/// Everything that this host knows of one other host.
///
/// The `Engine` has one for each row, and changes it only on its own thread, after a statefile round, a
/// heartbeat or a new view. A restarted daemon begins with empty records. The rules for leases, removals and
/// certificates read them.
///
/// All times are of this host's clock, so no decision compares the clocks of two hosts. A sign of a lower
/// incarnation than `newest` is never a sign of the present one ([INC-1]). The record has no references, so
/// the flight recorder can copy it.
struct PeerRecord: BitwiseCopyable {
    // Identity
    /// The newest incarnation seen in slot or heartbeat: highest number, newest nonce.
    var newest = Incarnation.none
    /// The newest incarnation that proved all lower numbers to be over ([DEAD-3]).
    var onlyIncarnation = IncarnationNumber.none
    /// The last time that an incarnation with an outdated number was, or may have been, seen.
    var olderIncarnationAt = MonotonicInstant.distantPast
    /// The largest certainly-dead time D that `newest.number` was ever seen to publish.
    var largestD = TimeSpan.zero
    /// The largest grace period G that this host was ever seen to publish.
    var largestG = TimeSpan.zero

    // Statefile
    /// The newest valid slot.
    var slot: Slot
    /// The verdict of the last read of the row.
    var verdict = SlotReading.Verdict.torn
    /// The hash of the raw block at the last read.
    var fingerprint: UInt64 = 0
    /// Whether the row was ever read.
    var wasRead = false
    /// When the row's current content was first seen; any change counts ([DEAD-1] (a)).
    var seenAt = MonotonicInstant.distantPast
    /// When the row last advanced to a valid slot with a higher (number, sequence).
    var freshAt = MonotonicInstant.distantPast
    /// The time since which the row has advanced without a gap of the storage timeout plus one round interval
    /// (Ts + r).
    var freshSince = MonotonicInstant.distantPast
    /// The highest number whose slot showed an armed watchdog; only such an incarnation can have held a
    /// lease.
    var armed = IncarnationNumber.none
    /// The `seenAt` after which the slot of a never-armed incarnation stayed unchanged for the certainly-dead
    /// time D ([JOIN-4]).
    var formAroundSeenAt: MonotonicInstant?
    /// When the run in the slot was first seen.
    var runSeenAt = MonotonicInstant.distantFuture
    /// When the joining run in the slot was first seen.
    var joiningSince = MonotonicInstant.distantPast
    /// The last announcement reported the slot as stale.
    var wasReportedStale = false
    /// Whether the peer reads and writes the same copy of the statefile.
    var copy: CopyRule

    // Network
    /// When a heartbeat of `newest.number` arrived last.
    var heardAt = MonotonicInstant.distantPast
    /// The sequence of the newest heartbeat; the next fields come from the same heartbeat.
    var lastSequence: UInt64 = 0
    var heartbeatPhase = HostPhase.empty
    var heartbeatEpoch = Epoch.zero
    /// The peer's newest good round was older than two round intervals.
    var isRoundOld = false
    /// The peer asked for a grant.
    var wantsGrant = false
    /// The peer said that it is storage-lost.
    var saysStorageLost = false
    var netOK = false
    /// The last announcement reported the peer as unheard.
    var wasReportedUnheard = true

    // Notice
    /// The peer's newest run said that it fences itself, and has shown no tombstone ([FAULT-10]).
    var gaveNotice = false
    /// Since when the peer's heartbeats say that it is isolated ([GATE-5]).
    var isolatedSince: MonotonicInstant?

    // Proofs received from the peer (issue times on this host's clock)
    /// The issue time of this host's newest heartbeat that came back as a grant.
    var newestGrant = MonotonicInstant.distantPast
    /// The issue time of this host's newest heartbeat that came back as all-lost.
    var newestAllLost = MonotonicInstant.distantPast
    /// The epoch of `newestAllLost`.
    var allLostEpoch = Epoch.zero

    // Promises given to the peer
    /// When a grant or an all-lost echo for the peer was last composed ([DEAD-1] (b)).
    var promisedAt = MonotonicInstant.distantPast
    /// The sequence that was granted last: a grant answers a new sequence only.
    var grantedSequence: UInt64 = 0

    // Death
    /// The incarnation that the peer's tombstone names, if one was accepted ([DEAD-2]).
    var tombstone = Incarnation.none
    /// The number under which the peer published *unguarded*; [DEAD-1] never certifies that number.
    var unguarded = IncarnationNumber.none
    /// When the phase *unguarded* was last seen; `distantPast` if only the incarnation file says so.
    var unguardedSeenAt = MonotonicInstant.distantPast
    /// The peer has confirmed the emergency disable of this host ([LEAVE-4]).
    var hasConfirmedUnguarded = false
    /// The number that a fence agent or the operator confirmed as off or dead ([DEAD-4], [DEAD-5]).
    var confirmed = IncarnationNumber.none
    /// The clause of that confirmation.
    var confirmedBy = CertificateClause.confirmedOff
    /// The newest certificate.
    var certificate: DeathCertificate?
    /// When this host learnt of the peer's current removal.
    var removalLearntAt = MonotonicInstant.distantPast
    /// The majority's end M of [DEAD-1] (d) for the incarnation that the newest view names; `distantFuture`
    /// while it is not known.
    var majorityEndedAt = MonotonicInstant.distantFuture

    init(host: HostIndex) {
        slot = Slot(emptyFor: host)
        copy = CopyRule(peer: host)
    }

    /// Whether the peer was heard within the network timeout Tn, or within the shorter time that follows a
    /// notice.
    func isHeard(at now: MonotonicInstant, _ timing: Timing) -> Bool {
        now - heardAt < silenceLimit(at: now, timing)
    }

    /// Whether a grant for the peer's newest heartbeat could still give it a lease ([LEASE-M]).
    func isWithinGrace(at now: MonotonicInstant, _ timing: Timing) -> Bool {
        now - heardAt < removalWait(at: now, timing)
    }

    /// The issue time of this host's newest heartbeat that came back as a grant or as all-lost.
    var newestPromise: MonotonicInstant { max(newestGrant, newestAllLost) }

    /// The epoch that the peer shows in slot or heartbeat of its current incarnation.
    var shownEpoch: Epoch {
        let fromSlot = slot.incarnation.number == newest.number ? slot.epoch : .zero
        return max(fromSlot, heartbeatEpoch)
    }

    /// Whether `certificate` covers `number`.
    func isCertified(_ number: IncarnationNumber) -> Bool {
        guard let certificate else { return false }
        return certificate.number >= number
    }

    /// The newest protocol feature level that the peer supports; nil for a host that never wrote its slot.
    ///
    /// A slot that has not been readable yet counts as level 1.
    var featureLevel: UInt16? {
        guard slot.incarnation.number == .none else { return max(slot.featureLevel, 1) }
        return verdict == .valid ? nil : 1
    }

    /// Whether the peer runs VMs under `number` and no watchdog is armed: silence proves nothing then
    /// (decision 0039).
    func runsGuestsUnarmed(_ number: IncarnationNumber) -> Bool {
        slot.incarnation.number == number && slot.runsGuestsUnarmed
    }

    mutating func recordUnguarded(_ number: IncarnationNumber, at now: MonotonicInstant) {
        (unguarded, unguardedSeenAt) = (number, now)
    }

    /// Whether `slot` was written after the last sign of an incarnation with an outdated number.
    var isSlotCurrent: Bool { olderIncarnationAt <= freshAt }

    /// Records a sign of `incarnation`, an outdated one, and takes back the proof that it is over ([DEAD-3]).
    ///
    /// The newest incarnation may have been a clone that is gone, and `incarnation` may have begun after it.
    mutating func recordOlder(
        _ incarnation: Incarnation,
        at now: MonotonicInstant,
        _ mutation: Mutation = Mutation()
    ) {
        olderIncarnationAt = now
        if incarnation.boot != newest.boot, !mutation.olderIncarnationStaysOver {
            onlyIncarnation = min(onlyIncarnation, incarnation.number)
        }
    }

    /// Forgets the newest incarnation, as a restart of the daemon would, if it has been silent for `span`
    /// ([INC-1]).
    mutating func forgetNewest(ifSilentFor span: TimeSpan, at now: MonotonicInstant) {
        guard now - max(freshAt, heardAt) >= span else { return }
        (newest, slot.incarnation, onlyIncarnation) = (.none, .none, .none)
    }

    /// Whether an incarnation before the newest one was unguarded, and nothing has proved it dead.
    private var mayEarlierIncarnationRunUnguarded: Bool {
        unguarded != .none && unguarded < newest.number && unguarded >= onlyIncarnation
            && !isCertified(unguarded)
    }

    /// Records an incarnation seen in a slot or heartbeat; false if it is an older one and is ignored
    /// ([INC-1]).
    mutating func meet(_ incarnation: Incarnation) -> Bool {
        if incarnation.number < newest.number { return false }
        if incarnation.number > newest.number {
            olderIncarnationAt = max(olderIncarnationAt, heardAt, freshAt)
            // In one boot a higher number is taken only when the lower one is over ([INC-1]).
            if incarnation.boot == newest.boot, onlyIncarnation == newest.number,
                !mayEarlierIncarnationRunUnguarded
            {
                onlyIncarnation = incarnation.number
            }
            largestD = .zero
            heardAt = .distantPast
            (heartbeatEpoch, heartbeatPhase) = (.zero, .empty)
            (newest, gaveNotice) = (incarnation, false)
            (lastSequence, grantedSequence) = (0, 0)
        } else if incarnation.nonce != newest.nonce {
            newest.nonce = incarnation.nonce
            newest.boot = incarnation.boot
            gaveNotice = false
            lastSequence = 0
            heartbeatEpoch = .zero
            grantedSequence = 0
        }
        return true
    }

    /// Records a read of this peer's row and returns whether it showed a newer slot.
    @inline(__always)
    mutating func observe(
        _ reading: SlotReading,
        at now: MonotonicInstant,
        _ timing: Timing,
        _ mutation: Mutation = Mutation()
    ) -> Bool {
        verdict = reading.verdict
        let isFirstRead = !wasRead
        let hasChanged = isFirstRead || reading.fingerprint != fingerprint
        copy.compare(reading, standsStill: !hasChanged && now - seenAt > timing.roundInterval)
        let isNoNews =
            mutation.slotChangeNoNews && !isFirstRead || mutation.tornSlotNoNews && reading.verdict != .valid
        if hasChanged && !isNoNews { seenAt = now }
        fingerprint = reading.fingerprint
        wasRead = true
        guard hasChanged, reading.verdict == .valid else { return false }
        let new = reading.slot
        let isNewer =
            (new.incarnation.number, new.sequence) > (slot.incarnation.number, slot.sequence)
            || (isFirstRead && new.incarnation.number >= newest.number)
        if new.incarnation.number < newest.number { recordOlder(new.incarnation, at: now, mutation) }
        guard isNewer else { return false }
        let isNewRun =
            new.incarnation.nonce != slot.incarnation.nonce
            || new.incarnation.number != slot.incarnation.number
        if isNewRun { runSeenAt = now }
        if new.phase == .joining && (isNewRun || slot.phase != .joining) { joiningSince = now }
        slot = new
        guard meet(new.incarnation) else { return false }
        largestD = max(largestD, new.certainlyDead)
        largestG = max(largestG, new.grace)
        if new.watchdog > .zero { armed = max(armed, new.incarnation.number) }
        if new.phase.isTombstone { tombstone = new.incarnation }
        if new.phase == .unguarded { recordUnguarded(new.incarnation.number, at: now) }
        // The first read of a row does not show when it was written.
        guard !isFirstRead else { return true }
        if now - freshAt > timing.storageTimeout + timing.roundInterval { freshSince = now }
        freshAt = now
        return true
    }

    /// Checks whether the newest incarnation proves that the earlier ones are over ([DEAD-3]).
    ///
    /// The proof holds if the newest incarnation watched for earlier incarnations before it took its number
    /// ([INC-2]) and this host has heard none of them since. If the peer's slot does not say so, the earlier
    /// incarnations count as over at `unprovedEnd`. In both cases the newest incarnation must have written
    /// its slot after the last sign of an earlier incarnation.
    mutating func judgeEarlierIncarnations(
        at now: MonotonicInstant,
        _ timing: Timing,
        unprovedEnd: MonotonicInstant
    ) {
        guard onlyIncarnation < newest.number, verdict == .valid, slot.incarnation.number == newest.number
        else {
            return
        }
        guard isSlotCurrent else { return }
        // Silence, however long, does not prove that an incarnation without a watchdog is over.
        if !slot.isOnlyIncarnation, mayEarlierIncarnationRunUnguarded { return }
        let end = slot.isOnlyIncarnation ? olderIncarnationAt + timing.networkTimeout : unprovedEnd
        if now >= end { onlyIncarnation = newest.number }
    }
}

extension PeerRecord: StateCodable {
    mutating func code(in coder: inout StateCoder) {
        coder.code(&newest)
        coder.code(&onlyIncarnation)
        coder.code(&olderIncarnationAt)
        coder.code(&largestD)
        coder.code(&largestG)
        codeStatefile(in: &coder)
        coder.code(&heardAt)
        coder.code(&lastSequence, .heartbeats, of: slot.owner)
        coder.code(&heartbeatPhase)
        coder.code(&heartbeatEpoch)
        coder.code(&isRoundOld)
        coder.code(&wantsGrant)
        coder.code(&saysStorageLost)
        coder.code(&netOK)
        coder.code(&wasReportedUnheard)
        coder.code(&gaveNotice)
        coder.code(&isolatedSince, blank: .distantPast)
        coder.code(&newestGrant)
        coder.code(&newestAllLost)
        coder.code(&allLostEpoch)
        coder.code(&promisedAt)
        coder.code(&grantedSequence, .heartbeats, of: slot.owner)
        coder.code(&tombstone)
        coder.code(&unguarded)
        coder.code(&unguardedSeenAt)
        coder.code(&hasConfirmedUnguarded)
        coder.code(&confirmed)
        coder.code(&confirmedBy)
        coder.code(&certificate, blank: .blank)
        coder.code(&removalLearntAt)
        coder.code(&majorityEndedAt)
    }

    private mutating func codeStatefile(in coder: inout StateCoder) {
        coder.code(&slot)
        coder.code(&verdict)
        coder.code(&fingerprint, .slots, of: slot.owner)
        coder.code(&wasRead)
        coder.code(&seenAt)
        coder.code(&freshAt)
        coder.code(&freshSince)
        coder.code(&armed)
        coder.code(&formAroundSeenAt, blank: .distantPast)
        coder.code(&runSeenAt)
        coder.code(&joiningSince)
        coder.code(&wasReportedStale)
        coder.code(&copy)
    }
}

extension DeathCertificate {
    /// The placeholder that is coded when there is no certificate.
    fileprivate static var blank: DeathCertificate {
        DeathCertificate(
            host: HostIndex(0),
            number: .none,
            clause: .leaseExpiry,
            issuedAt: .distantPast,
            evidenceFrom: .distantPast,
            bound: .zero,
            removedIn: .zero
        )
    }
}
