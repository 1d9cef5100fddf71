import PoolModel

// Tracks which clauses a run has reached. The marks are only for reports and affect no decision.
extension Engine {
    /// Every clause that this run has reached.
    public var reached: ClauseSet {
        var set = marks
        set.formUnion(lease.reached)
        set.formUnion(partition.reached)
        set.formUnion(mastership.reached)
        set.formUnion(book.reached)
        set.formUnion(health.reached)
        return set
    }

    mutating func mark(_ clause: Clause) { marks.insert(clause) }

    /// Marks the clauses behind a proposed view.
    mutating func markProposal(_ desire: Desire, now: MonotonicInstant) {
        if desire.staying.rank(of: own) > 0 { mark(.view1Turn) }
        let isForming = lifecycle == .joining
        if isForming { markForming(desire.view) } else { markChange(desire.view, now: now) }
    }

    private mutating func markForming(_ view: View) {
        if view.state == .enabling { return mark(.join3Enabling) }
        if formsByForceAfter == known.epoch { return mark(.join4Forced) }
        mark(known.entries[own].standing == .member ? .join4Formed : .join4Outsider)
        for host in view.removed where known.entries[host].standing == .member { mark(.join4FormedAround) }
    }

    private mutating func markChange(_ view: View, now: MonotonicInstant) {
        for host in members where view.entries[host].number != adopted.entries[host].number {
            mark(.fault9Readmitted)
        }
        for host in members.subtracting(view.members) {
            if let reason = view.entries[host].reason { markRemoval(host, reason) }
        }
        if !view.members.subtracting(members).isEmpty { mark(.join1Admitted) }
        if view.featureLevel > adopted.featureLevel { mark(.view7Raised) }
        if view.master == adopted.master {
            mark(.view6Kept)
        } else {
            mark(requestedMaster(view.members, now: now) == view.master ? .view6Asked : .view6Elected)
        }
        guard view.state != adopted.state else { return }
        if view.state == .active { mark(.join3Active) }
        if view.state == .disabled {
            let isLate = adopted.state == .enabling && now - adoptedAt > settings.enableTimeout
            mark(isLate ? .join3TimedOut : .leave2Proposed)
        }
    }

    private mutating func markRemoval(_ host: HostIndex, _ reason: RemovalReason) {
        switch reason {
        case .silent where peers[host.row].gaveNotice: mark(.fault10Silent)
        case .silent: mark(partition.isHolding ? .fault3HoldGoesOn : .fault1Silent)
        case .partitioned: mark(.fault2OwnSide)
        case .storageLost: mark(.fault4Limit)
        case .askedOut: mark(requests.asksOut.contains(host) ? .fault6Own : .fault6Read)
        case .knownDead: mark(.fault9Dead)
        case .left, .formedWithout: break
        }
    }

    /// Marks the term that determined the evidence time E in a [DEAD-1] certificate.
    mutating func markEvidence(_ proof: DeathCertificate) {
        let record = peers[proof.host.row]
        let isOwnD =
            record.newest.number == proof.number && record.largestD > .zero && record.verdict == .valid
        if !isOwnD { mark(.dead1LargestD) }
        let evidence = proof.evidenceFrom
        if evidence > self.evidence(against: proof.host) { mark(.dead1Majority) }
        if evidence == record.seenAt { mark(.dead1Sight) }
        if evidence == round.gapEndedAt { mark(.dead1Gap) }
        if evidence == record.promisedAt { mark(.dead1Promise) }
        if evidence == firstAdoptedAt { mark(.dead1Adoption) }
        if settings.pathMayRepeatWrites && evidence == record.removalLearntAt { mark(.dead1RemovalLearnt) }
        for other in others where other != proof.host {
            let peer = peers[other.row]
            let term = departures.term(other, peer, removed: proof.host, fallbackGrace: settings.largestD)
            guard term == evidence else { continue }
            if departures.isNoted(other, removed: proof.host) {
                mark(.dead1Departed)
            } else {
                mark(peer.slot.phase == .joining ? .dead1Joining : .dead1Standing)
            }
        }
    }

    mutating func markCertificate(_ certificate: DeathCertificate) {
        switch certificate.clause {
        case .leaseExpiry: markEvidence(certificate)
        case .tombstone: mark(.dead2Certified)
        case .newBoot: mark(.dead3Certified)
        case .confirmedOff: mark(.dead4Confirmed)
        case .operatorConfirmed: mark(.dead5Confirmed)
        case .carriedByView: mark(.dead1Carried)
        }
    }

    /// Marks a new incarnation of `host`; call this before the peer's record is updated.
    mutating func markIncarnation(_ peerIncarnation: Incarnation, of host: HostIndex) {
        let newest = peers[host.row].newest
        guard newest.number != .none, newest.number < peerIncarnation.number else { return }
        mark(peerIncarnation.boot == newest.boot ? .dead3SameBoot : .dead3NewBoot)
    }

    mutating func markFence(_ reason: SelfFenceReason) {
        switch reason {
        case .leaseExpired: mark(.fenceLeaseExpired)
        case .removedFromView: mark(.fenceRemovedFromView)
        case .stalledFeed: mark(.fenceStalledFeed)
        case .watchdogUnavailable: mark(.fenceWatchdogUnavailable)
        case .operatorRequest, .toolstackFailed, .guestDiskLost, .guestWriteHung: mark(.fenceOperatorRequest)
        case .crashLoop: mark(.fenceCrashLoop)
        }
    }

    mutating func markObstacle(_ obstacle: JoinObstacle) {
        switch obstacle {
        case .noStatefile: mark(.join2NoStatefile)
        case .lateWriteWait: mark(.join1LateWriteWait)
        case .notHeard: mark(.join1NotHeard)
        case .waitingForHosts: mark(.join3Waiting)
        case .notCertified:
            mark(.join4NotCertified)
            if known.entries[own].standing != .member { markOutsider() }
        case .quarantined: mark(.fault8Quarantined)
        case .poolDisabled: mark(.leave2PoolDisabled)
        case .watchdog: mark(.join1Watchdog)
        case .olderVersion: mark(.view7TooOld)
        case .guestsFromBefore: mark(.join3GuestsFromBefore)
        case .otherIncarnation: mark(.inc2OtherIncarnation)
        case .earlierIncarnation: mark(.inc2Waits)
        }
    }

    private mutating func markOutsider() {
        for host in known.members where peers[host.row].isCertified(known.entries[host].number) {
            mark(.join4OutsiderWaits)
        }
    }

    /// Marks changes of a row that count only for the evidence time E, or not at all ([DEAD-1], [INC-1]).
    ///
    /// Call this before the peer's record is updated.
    @inline(__always)
    mutating func markRow(_ reading: SlotReading, of host: HostIndex) {
        let row = host.row
        guard peers[row].wasRead, reading.fingerprint != peers[row].fingerprint else { return }
        guard reading.verdict == .valid else { return mark(.dead1TornIsNews) }
        let peerIncarnation = reading.slot.incarnation
        markIncarnation(peerIncarnation, of: host)
        if peerIncarnation.number < peers[row].newest.number {
            mark(.inc1OldSlot)
            handleOldIncarnation(peerIncarnation, of: host)
        }
        let isSameRun = peerIncarnation.number == peers[row].slot.incarnation.number
        if isSameRun && reading.slot.sequence < peers[row].slot.sequence { mark(.dead1WentBack) }
        if reading.slot.phase.isTombstone { mark(.dead2Slot) }
    }

    /// Marks the source of the first lease that this run passed to the fence loop.
    mutating func markFirstLease() {
        if marks.contains(.inc1Kept) {
            mark(lease.ground == .storage ? .lease2FirstRound : .lease2FirstEchoes)
        } else {
            mark(.lease3JoiningRounds)
        }
    }

    /// Marks why a heartbeat carries no promise or asks for no grant.
    mutating func markPromises(isOld: Bool, now: MonotonicInstant) {
        guard lifecycle == .member || lifecycle == .disabled else { return }
        if proposer.isDecidedUnpublished { mark(.view2aSilent) }
        if !round.isLateWriteWaitOver { mark(.view3NoPromise) }
        if isOld, lifecycle == .member, settings.onStorageLoss == .fence { mark(.leaseMFencePolicy) }
    }
}
