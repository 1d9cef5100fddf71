import PoolModel

// Views: learning, adopting, and what a view does to this host (section 4).
extension Engine {
    /// What this host's slot and heartbeats say it is doing.
    var phase: HostPhase {
        switch lifecycle {
        case .surveying, .numbering: .empty
        case .joining: isQuarantined ? .quarantined : .joining
        case .holding, .arming, .renouncing: .joining
        case .resuming: fence.isUnguarding ? .unguarded : .member
        case .member:
            fence.isUnguarding ? .unguarded : isLeaving ? .leaving : isComingBack ? .disabled : .member
        case .gone where fence.isShutdown: .fenced
        case .departing, .gone: fence.isSpent ? .left : .leaving
        case .disabled: fence.isSpent ? .left : .disabled
        case .unguarded: .unguarded
        case .fencing: fence.isSpent ? .fenced : .member
        }
    }

    /// During enabling, a host without an armed watchdog is not a member yet ([JOIN-3]).
    private var isComingBack: Bool { adopted.state == .enabling && !watchdog.isOpen }

    /// The newest view that binds this host: the one it adopted or, for a non-member, the one it read.
    var shownEpoch: Epoch { showsAdoptedView ? adopted.epoch : known.epoch }

    var showsAdoptedView: Bool { lifecycle.isBound || lifecycle == .fencing || lifecycle == .disabled }

    /// Processes a decided view from the disk or from a heartbeat.
    mutating func learn(_ view: View, now: MonotonicInstant, into orders: inout Orders) {
        guard view.epoch > known.epoch else { return }
        majority.remember(view.epoch, members: view.members)
        forgetMajorityEnds(for: view)
        recordOlderIncarnations(admittedIn: view, now: now)
        (known, knownAt) = (view, now)
        learnUnguarded(now: now)
        wantsHeartbeat = true
        round.isWanted = true
        applyKnownView(now: now, into: &orders)
    }

    /// Notes each incarnation that `view` newly names although a higher number of its host was seen
    /// ([DEAD-3]).
    ///
    /// Such an incarnation may have begun after the incarnation with the higher number.
    private mutating func recordOlderIncarnations(admittedIn view: View, now: MonotonicInstant) {
        for host in others where known.epoch != .zero && view.entries[host].standing != .absent {
            var peerIncarnation = Incarnation.none
            peerIncarnation.number = view.entries[host].number
            guard peerIncarnation.number != known.entries[host].number,
                peerIncarnation.number < peers[host.row].newest.number
            else {
                continue
            }
            peers[host.row].recordOlder(peerIncarnation, at: now, mutation)
        }
    }

    /// Brings this host in line with the newest decided view.
    mutating func applyKnownView(now: MonotonicInstant, into orders: inout Orders) {
        let entry = known.entries[own]
        let isIn = known.includes(own, incarnation.number)
        // A host below the view's feature level does not adopt it and gets no lease. Any host may adopt a
        // disabled view.
        if isIn && !speaks(known) && known.state != .disabled { return mark(.view7TooOld) }
        switch lifecycle {
        case .member:
            guard known.epoch > adopted.epoch else { return }
            if mutation.removalIgnored && !isIn { return }
            if isIn {
                adopt(known, now: now, into: &orders)
            } else if isLeaving && !hasGuests && entry.reason == .left && entry.number == incarnation.number {
                mark(.leave1Decided)
                beginDeparture(into: &orders)
            } else if isReturning {
                stayDisabled(into: &orders)
            } else {
                mark(.view5Member)
                withdrawOrFence(.removedFromView, now: now, into: &orders)
            }
        case .resuming:
            if isIn {
                lifecycle = .member
                adopt(known, now: now, into: &orders)
            } else if entry.number >= incarnation.number {
                mark(.view5Resumed)
                withdrawOrFence(.removedFromView, now: now, into: &orders)
            } else if isNumberUnknown(now: now) {
                if !hasGuests {
                    adoptNumber(incarnation.number.next, into: &orders)
                } else if known.epoch == .zero, round.hasSurveyed, watchdog == .closed, !fence.isUnguarding {
                    // This host's VMs run unarmed, so it joins as from a disabled pool ([JOIN-3]).
                    lifecycle = .disabled
                }
            }
        case .joining:
            if isIn {
                beginAdmission(now: now, into: &orders)
            } else if entry.number == incarnation.number && !mutation.sameNumberAgain {
                // The host was admitted and removed before it adopted a view. It takes a new number.
                mark(.join1NewNumber)
                adoptNumber(entry.number.next, into: &orders)
            } else if entry.number > incarnation.number && incarnation.number != .none {
                // Another incarnation was admitted under this host's name.
                stepBack(now: now, after: nil, into: &orders)
            }
        case .arming:
            if !isIn && watchdog.isOpen {
                mark(.join1TakenBack)
                renounce(into: &orders)
            }
        case .disabled:
            guard isIn, known.epoch > adopted.epoch else { return }
            if known.state == .disabled {
                adopt(known, now: now, into: &orders)
            } else if known.state == .enabling && !fence.isSpent && !fence.isSpendPending {
                comeBack(now: now, into: &orders)
            }
        case .unguarded:
            // Keep adopting views: this host's echoes help its peers only if they carry the peers' epoch.
            if isIn, known.epoch > adopted.epoch { adopt(known, now: now, into: &orders) }
        case .surveying, .numbering, .holding, .renouncing, .departing, .gone, .fencing:
            break
        }
    }

    /// Whether no view will ever name the resumed number, because the statefile was reformatted.
    ///
    /// After the certainly-dead time D, no watchdog that was armed under that number remains (decision 0008).
    private func isNumberUnknown(now: MonotonicInstant) -> Bool {
        isStorageLive(at: now) && now - startedAt > settings.largestD
    }

    /// Adopts `view`, in which this host is a member.
    ///
    /// The only place where the adopted view changes.
    mutating func adopt(_ view: View, now: MonotonicInstant, into orders: inout Orders) {
        precondition(
            view.includes(own, incarnation.number),
            "a host adopts only views that it is in ([VIEW-5])"
        )
        for host in others { applyEntry(host, in: view, now: now) }
        recordDeaths(in: view, now: now)
        recordOwnMark(in: view)
        adopted = view
        members = view.members
        removed = view.removed
        adoptedAt = now
        if firstAdoptedAt == .distantPast { firstAdoptedAt = now }
        if proposer.instance <= view.epoch {
            if proposer.instance != .zero && !proposer.isDecidedUnpublished { mark(.view1Superseded) }
            proposer.finish()
        }
        desiredSince = nil
        clearRequests()
        wantsHeartbeat = true
        round.isWanted = true
        orders.append(.announce(.viewAdopted(view)))
        if view.state == .disabled && lifecycle == .member { disarmForDisabled(into: &orders) }
    }

    /// Updates the records about `host` from its row in the new view.
    private mutating func applyEntry(_ host: HostIndex, in view: View, now: MonotonicInstant) {
        let old = adopted.entries[host]
        let new = view.entries[host]
        if new.standing == .removed && (old.standing != .removed || old.number != new.number) {
            departures.forget(host)
            peers[host.row].removalLearntAt = now
            for other in others where other != host {
                departures.record(
                    other,
                    peers[other.row],
                    removed: host,
                    removedIn: new.removedIn,
                    mutation
                )
            }
        }
        if new.standing == .absent && old.standing != .absent && !peers[host.row].isCertified(old.number) {
            mark(.dead1Carried)
            peers[host.row].certificate = DeathCertificate(
                host: host,
                number: old.number,
                clause: .carriedByView,
                issuedAt: now,
                evidenceFrom: now,
                bound: .zero,
                removedIn: new.removedIn
            )
        }
    }

    private mutating func clearRequests() {
        change = nil
        requests.asksOut = requests.asksOut.intersection(members)
        if settings.hasMasterLock {
            clearLockRequest()
        } else if let wanted = requests.asksMaster, adopted.master == wanted || !members.contains(wanted) {
            requests.asksMaster = nil
        }
        switch adopted.state {
        case .disabled: requests.asksDisable = false
        case .enabling, .active: requests.asksEnable = false
        }
    }

    /// Removed hosts that this host has not certified dead: they still count as alive ([SAFE-1]).
    var uncertified: HostSet {
        var set = HostSet()
        for host in removed where host != own && !peers[host.row].isCertified(adopted.entries[host].number) {
            set.insert(host)
        }
        return set
    }

    /// Certifies removed hosts, and members that are known dead ([FAULT-9]), on what this round showed.
    mutating func certify(_ result: RoundResult, now: MonotonicInstant, into orders: inout Orders) {
        for host in others {
            let entry = lifecycle.isBound ? adopted.entries[host] : known.entries[host]
            guard entry.standing != .absent, !peers[host.row].isCertified(entry.number) else { continue }
            certifyAtOnce(host, entry, now: now, into: &orders)
        }
        guard round.lastGoodCompleted == now, lifecycle == .member, !isRestoring(at: now) else { return }
        for host in uncertified {
            certifyByExpiry(
                host,
                adopted.entries[host],
                readIssuedAt: result.readIssuedAt,
                now: now,
                into: &orders
            )
        }
    }

    /// Certifies `host` by any clause that needs no waiting ([DEAD-2..5]).
    mutating func certifyAtOnce(
        _ host: HostIndex,
        _ entry: ViewEntry,
        now: MonotonicInstant,
        into orders: inout Orders
    ) {
        guard !peers[host.row].isCertified(entry.number) else { return }
        guard let clause = CertificateRule.immediate(peers[host.row], number: entry.number, mutation) else {
            return
        }
        issue(
            DeathCertificate(
                host: host,
                number: entry.number,
                clause: clause,
                issuedAt: now,
                evidenceFrom: now,
                bound: .zero,
                removedIn: entry.removedIn
            ),
            into: &orders
        )
    }

    /// Ignores an incarnation with a lower number ([INC-1]), except in the mutant of [DEAD-3].
    mutating func handleOldIncarnation(_ peerIncarnation: Incarnation, of host: HostIndex) {
        guard mutation.newBootByBootID, peerIncarnation.boot != peers[host.row].newest.boot else { return }
        (peers[host.row].confirmed, peers[host.row].confirmedBy) = (peers[host.row].newest.number, .newBoot)
    }

    /// Certifies `host` by lease expiry after a good round of this host ([DEAD-1]).
    mutating func certifyByExpiry(
        _ host: HostIndex,
        _ entry: ViewEntry,
        readIssuedAt: MonotonicInstant,
        now: MonotonicInstant,
        into orders: inout Orders
    ) {
        guard let proof = expiryProof(host, entry, readIssuedAt: readIssuedAt, now: now) else { return }
        issue(proof, into: &orders)
    }

    /// The certificate of [DEAD-1] that a read issued at `readIssuedAt` gives; nil while the certainly-dead
    /// time D has not passed.
    mutating func expiryProof(
        _ host: HostIndex,
        _ entry: ViewEntry,
        readIssuedAt: MonotonicInstant,
        now: MonotonicInstant
    ) -> DeathCertificate? {
        let record = peers[host.row]
        guard record.unguarded != entry.number || mutation.unguardedExpires else {
            mark(.dead1Unguarded)
            return nil
        }
        guard !mayRunGuestsUnarmed(host, entry.number) || mutation.unarmedExpires else {
            mark(.dead1Unarmed)
            return nil
        }
        let majorityEndedAt = majorityEnd(of: host, now: now)
        let evidence = waitStart(evidence: evidence(against: host), majorityEndedAt: majorityEndedAt)
        let bound = shortened(certainlyDead(host, entry))
        let readAt = mutation.readIssuedTooEarly ? now : readIssuedAt
        guard CertificateRule.isProven(evidence: evidence, bound: bound, readIssuedAt: readAt) else {
            if evidence < .distantFuture, now >= evidence + bound { mark(.dead1ReadTooEarly) }
            round.certificateDueAt = min(round.certificateDueAt, evidence + bound)
            return nil
        }
        // A gated host can return until its removal is published, so the read must follow that ([GATE-4]).
        if entry.isGated, readAt < knownAt, !mutation.certifiedBeforeRemoval {
            round.isWanted = true
            return nil
        }
        if hasGatedBound(host, entry) { mark(.gate4Shorter) }
        return DeathCertificate(
            host: host,
            number: entry.number,
            clause: .leaseExpiry,
            issuedAt: now,
            evidenceFrom: evidence,
            bound: bound,
            removedIn: entry.removedIn
        )
    }

    /// The evidence time E of [DEAD-1].
    ///
    /// The leases of `host`, except for [LEASE-Q], end at most the grace period G after E.
    func evidence(against host: HostIndex) -> MonotonicInstant {
        // Do not count again from the first adoption for a gated host that this run has already watched for
        // the certainly-dead time D. The run formed the pool around it only to publish its removal first.
        let record = peers[host.row]
        let wasWatched = known.entries[host].isGated && record.formAroundSeenAt == record.seenAt
        let certifier = CertificateRule.Certifier(
            startedAt: startedAt,
            adoptedFirstAt: wasWatched ? .distantPast : firstAdoptedAt,
            gapEndedAt: round.gapEndedAt
        )
        return CertificateRule.evidence(
            against: host,
            peers: peers,
            own: own,
            departures: departures,
            certifier: certifier,
            pathMayRepeatWrites: settings.pathMayRepeatWrites,
            largestD: settings.largestD,
            mutation
        )
    }

    /// Returns the certainly-dead time D unchanged, unless a mutant shortens it.
    private func shortened(_ bound: TimeSpan) -> TimeSpan {
        if mutation.deadAfterGraceAndW { return bound - timing.watchdog * Timing.clockStretch }
        if mutation.deadAfterGraceAndHalfW { return bound - timing.watchdog * 3 / 2 * Timing.clockStretch }
        return bound
    }

    mutating func issue(_ certificate: DeathCertificate, into orders: inout Orders) {
        markCertificate(certificate)
        peers[certificate.host.row].certificate = certificate
        orders.append(.announce(.certified(certificate)))
        round.isWanted = true
    }

    func canDecide(now: MonotonicInstant) -> Bool {
        isStorageLive(at: now) && round.isLateWriteWaitOver && known.epoch == shownEpoch && !round.isDivided
            && !isRestoring(at: now)
    }
}
