package import PoolModel

/// Exposes the lease, grant and certificate rules of three hosts to an exhaustive search
/// (docs/internals/exhaustive.md).
///
/// The search varies a few instants millions of times. This type puts them into the engine's records, calls
/// the engine's rules and returns the answer. It decides nothing itself. The victim is row 0, the voucher row
/// 1 and the certifier row 2.
package struct CoreDeciders {
    private static let victim = HostIndex(0)
    private static let voucher = HostIndex(1)
    private static let certifier = HostIndex(2)
    private static let number = IncarnationNumber(1)
    private static let oldEpoch = Epoch(1)
    private static let newEpoch = Epoch(2)

    private let timing: Timing
    private let bound: TimeSpan
    private let majorityLease: TimeSpan
    private let pathMayRepeatWrites: Bool
    private var majority = MajorityRule()
    /// The view that removes the victim.
    private var removal = View(epoch: CoreDeciders.newEpoch, state: .active)
    private var peers: [PeerRecord]
    private var departures = DepartureBook(hostCount: 3)
    private var reading: SlotReading

    /// Creates deciders with this timing; the victim publishes `bound` as its certainly-dead time D.
    package init(timing: Timing, bound: TimeSpan, majorityLease: TimeSpan, pathMayRepeatWrites: Bool) {
        self.timing = timing
        self.bound = bound
        self.majorityLease = majorityLease
        majority.remember(CoreDeciders.oldEpoch, members: HostSet(first: 3))
        removal.entries[CoreDeciders.victim] = ViewEntry(
            number: CoreDeciders.number,
            standing: .removed,
            reason: .silent,
            removedIn: CoreDeciders.newEpoch
        )
        self.pathMayRepeatWrites = pathMayRepeatWrites
        peers = (0..<3).map { PeerRecord(host: HostIndex($0)) }
        let current = Incarnation(number: CoreDeciders.number, boot: BootID(1), nonce: RunNonce(1))
        var slot = Slot(emptyFor: CoreDeciders.voucher)
        slot.incarnation = current
        slot.phase = .member
        slot.epoch = CoreDeciders.oldEpoch
        slot.grace = timing.grace
        slot.certainlyDead = bound
        slot.watchdog = timing.watchdog
        for row in 0..<2 {
            peers[row].newest = current
            peers[row].slot = slot
            peers[row].largestD = bound
            peers[row].largestG = timing.grace
            peers[row].verdict = .valid
            peers[row].wasRead = true
        }
        reading = SlotReading(verdict: .valid, fingerprint: 0, slot: slot)
    }

    // MARK: The victim

    /// Extends the victim's lease by a proof that was issued at `issue`.
    package mutating func extend(
        _ lease: inout VictimLease,
        by proof: VictimLease.Proof,
        issuedAt issue: MonotonicInstant,
        now: MonotonicInstant
    ) {
        var rule = LeaseRule(until: lease.until, baseEnd: lease.baseEnd)
        guard !rule.hasEnded(at: now) else { return }
        let members = HostSet(first: 3)
        switch proof {
        case .round: rule.applyRound(issuedAt: issue, grace: timing.grace)
        case .grant: rule.applyGrant(issuedAt: issue, grace: timing.grace)
        case .allLost:
            peers[CoreDeciders.voucher.row].newestAllLost = issue
            let others = members.without(CoreDeciders.victim)
            rule.applyMajority(
                peers: peers,
                others: others,
                limit: majorityLease,
                grace: timing.grace,
                now: now
            )
        }
        (lease.until, lease.baseEnd) = (rule.until, rule.baseEnd)
    }

    // MARK: The voucher

    private func giver(_ voucher: VoucherState) -> GrantRule.Giver {
        GrantRule.Giver(
            isMember: true,
            isStorageLive: voucher.isStorageLive,
            hasNewestView: true,
            isLateWriteWaitOver: voucher.isLateWriteWaitOver,
            hadGoodAfterLateWriteWait: voucher.isLateWriteWaitOver
        )
    }

    /// Whether a voucher in this state echoes the victim's heartbeats with all-lost.
    package func saysAllLost(_ voucher: VoucherState) -> Bool {
        giver(voucher).maySayAllLost && !voucher.hasAdoptedRemoval
    }

    /// Whether a voucher in this state grants the victim a lease when it composes a heartbeat.
    package mutating func grants(_ voucher: VoucherState) -> Bool {
        guard giver(voucher).mayGrant, !voucher.hasAdoptedRemoval else { return false }
        peers[CoreDeciders.victim.row].isRoundOld = true
        peers[CoreDeciders.victim.row].wantsGrant = true
        peers[CoreDeciders.victim.row].heartbeatEpoch = CoreDeciders.oldEpoch
        peers[CoreDeciders.victim.row].lastSequence = 2
        peers[CoreDeciders.victim.row].grantedSequence = voucher.hasGrantedSequence ? 2 : 1
        let vouched = { (shows: Bool) in shows ? CoreDeciders.number : IncarnationNumber.none }
        return GrantRule.answer(
            peers[CoreDeciders.victim.row],
            in: CoreDeciders.oldEpoch,
            vouched: vouched(voucher.isVouchAcknowledged),
            underWay: voucher.slotUnderWayVouches.map(vouched)
        ) == .granted
    }

    /// The age stated in the voucher's slot: that of its newest promise, or of its start if that is later.
    package func statedAge(promisedAt: MonotonicInstant, now: MonotonicInstant) -> GrantAge {
        GrantRule.statedAge(
            promisedAt: promisedAt,
            startedAt: .distantPast,
            horizon: bound + majorityLease,
            now: now
        )
    }

    // MARK: The certifier

    /// The certifier processes a completed read of both slots.
    package mutating func look(
        _ memory: inout CertifierMemory,
        victim: UInt64,
        voucher: VoucherSlot,
        now: MonotonicInstant
    ) {
        load(memory)
        reading.fingerprint = victim
        reading.slot.sequence = victim
        _ = peers[CoreDeciders.victim.row].observe(reading, at: now, timing)
        reading.fingerprint = voucher.sequence
        put(voucher, into: &reading.slot)
        _ = peers[CoreDeciders.voucher.row].observe(reading, at: now, timing)
        if memory.removalLearntAt != nil { record() }
        save(into: &memory)
    }

    /// The certifier adopts the view that leaves the victim out.
    package mutating func adopt(_ memory: inout CertifierMemory, now: MonotonicInstant) {
        memory.removalLearntAt = now
        load(memory)
        departures.forget(CoreDeciders.victim)
        record()
        save(into: &memory)
    }

    /// The evidence time E of [DEAD-1].
    package mutating func evidence(_ memory: CertifierMemory) -> MonotonicInstant {
        load(memory)
        return CertificateRule.evidence(
            against: CoreDeciders.victim,
            peers: peers,
            own: CoreDeciders.certifier,
            departures: departures,
            certifier: CertificateRule.Certifier(gapEndedAt: memory.gapEndedAt),
            pathMayRepeatWrites: pathMayRepeatWrites,
            largestD: bound
        )
    }

    /// Updates the majority's end M of [DEAD-1] (d) from its former value `before`.
    ///
    /// `isHeard` means that a heartbeat of the voucher has shown the removal.
    package mutating func majorityEnd(
        _ memory: CertifierMemory,
        before: MonotonicInstant,
        isHeard: Bool,
        now: MonotonicInstant
    ) -> MonotonicInstant {
        load(memory)
        let alone = HostSet(CoreDeciders.certifier)
        let both = alone.union(HostSet(CoreDeciders.voucher))
        let dated = departures.isNoted(CoreDeciders.voucher, removed: CoreDeciders.victim) ? both : alone
        var slot = reading.slot
        slot.epoch = CoreDeciders.oldEpoch
        return MajorityRule.end(before: before, dated: dated, stopped: isHeard ? both : dated, now: now) {
            majority.mayHaveMajority(CoreDeciders.victim, slot: slot, newest: removal, stopped: $0)
        }
    }

    /// The instant from which the certainly-dead time D counts, for a certifier whose largest majority
    /// lease Tm is `limit`.
    package func waitStart(evidence: MonotonicInstant, majorityEndedAt: MonotonicInstant, limit: TimeSpan)
        -> MonotonicInstant
    {
        MajorityRule.waitStart(evidence: evidence, majorityEndedAt: majorityEndedAt, limit: limit)
    }

    /// Whether a read issued at `readIssuedAt` proves the victim dead.
    package func isProven(evidence: MonotonicInstant, readIssuedAt: MonotonicInstant) -> Bool {
        let record = peers[CoreDeciders.victim.row]
        let bound = CertificateRule.bound(record, number: CoreDeciders.number, largestD: bound)
        return CertificateRule.isProven(evidence: evidence, bound: bound, readIssuedAt: readIssuedAt)
    }

    private mutating func record() {
        departures.record(
            CoreDeciders.voucher,
            peers[CoreDeciders.voucher.row],
            removed: CoreDeciders.victim,
            removedIn: CoreDeciders.newEpoch
        )
    }

    private var departureTerm: Int { CoreDeciders.voucher.row * 3 + CoreDeciders.victim.row }

    private mutating func load(_ memory: CertifierMemory) {
        peers[CoreDeciders.victim.row].seenAt = memory.victimSeenAt
        peers[CoreDeciders.victim.row].fingerprint = memory.victimContent
        peers[CoreDeciders.victim.row].slot.sequence = memory.victimContent
        peers[CoreDeciders.victim.row].promisedAt = memory.promisedAt
        peers[CoreDeciders.victim.row].removalLearntAt = memory.removalLearntAt ?? .distantPast
        peers[CoreDeciders.voucher.row].seenAt = memory.voucherSeenAt
        peers[CoreDeciders.voucher.row].fingerprint = memory.voucherContent
        put(memory.voucherSlot, into: &peers[CoreDeciders.voucher.row].slot)
        departures.terms[departureTerm] = memory.departure
    }

    private func save(into memory: inout CertifierMemory) {
        memory.victimSeenAt = peers[CoreDeciders.victim.row].seenAt
        memory.victimContent = peers[CoreDeciders.victim.row].fingerprint
        memory.voucherSeenAt = peers[CoreDeciders.voucher.row].seenAt
        memory.voucherContent = peers[CoreDeciders.voucher.row].fingerprint
        memory.voucherSlot = VoucherSlot(
            sequence: peers[CoreDeciders.voucher.row].slot.sequence,
            showsRemoval: peers[CoreDeciders.voucher.row].slot.epoch == CoreDeciders.newEpoch,
            age: peers[CoreDeciders.voucher.row].slot.grantAges[CoreDeciders.victim]
        )
        memory.departure = departures.terms[departureTerm]
    }

    private func put(_ content: VoucherSlot, into slot: inout Slot) {
        slot.sequence = content.sequence
        slot.epoch = content.showsRemoval ? CoreDeciders.newEpoch : CoreDeciders.oldEpoch
        slot.grantAges[CoreDeciders.victim] = content.age
    }
}
