import PoolModel

// This host's lease, and the mastership that depends on it (sections 4 and 5).
extension Engine {
    /// Extends the lease as far as the current proofs allow, and passes any extension to the fence loop.
    mutating func settleLease(now: MonotonicInstant, into orders: inout Orders) {
        guard lifecycle == .member, adopted.state != .disabled else { return }
        // Only a gated host gets a lease after its last lease has ended ([GATE-3]).
        if lease.hasEnded(at: now), !staysIsolated(now: now, into: &orders) {
            if round.lastGood != .distantPast && round.lastGood + timing.grace > now {
                mark(.leaseSEndStands)
            }
            return
        }
        let before = lease
        // After an isolation, rounds do not count at once. This host may be reading an old copy of the
        // statefile, and its peers get the storage timeout Ts to say so.
        let isSteady =
            gate.isolatedSince == nil
            || (round.lastGood - round.goodSince >= timing.storageTimeout || doAllWriteHere)
                && !isRestoring(at: now)
        if round.lastGood != .distantPast, isSteady {
            lease.applyRound(issuedAt: round.lastGood, grace: timing.grace)
        }
        applyPeersProofs(now: now)
        guard lease.until > now else { return }
        // Refuse a lease that ends while the gate is still kept open. A VM could start under the lease, and
        // the gate must close at the lease's end ([GATE-6]).
        guard lease.until >= gate.openUntil || mutation.leaseWithinOpening else { return lease = before }
        recordReturn(now: now, into: &orders)
        if watchdog == .closed && now >= nextArmingAt {
            // [LEASE-2]: a member's restarted daemon opens the device only while it holds a lease.
            mark(.lease2Opened)
            watchdog = .opening
            orders.append(.openWatchdog(timeout: settings.timing.watchdog))
        }
        if watchdog.isOpen && (lease.until > before.until || !fence.hasHandedLease) {
            if !fence.hasHandedLease { markFirstLease() }
            fence.hasHandedLease = true
            orders.append(.renewLease(until: lease.until))
        }
    }

    private mutating func applyPeersProofs(now: MonotonicInstant) {
        var granted = MonotonicInstant.distantPast
        var oldestAllLost = MonotonicInstant.distantFuture
        for host in members where host != own {
            let record = peers[host.row]
            granted = max(granted, record.newestGrant)
            let allLost = record.allLostEpoch == adopted.epoch ? record.newestAllLost : .distantPast
            if mutation.allLostByAny && allLost == .distantPast { continue }
            oldestAllLost = min(oldestAllLost, allLost)
        }
        if mutation.allLostByAny && oldestAllLost == .distantFuture { oldestAllLost = .distantPast }
        guard !isLargerDUnpublished else {
            if granted != .distantPast { mark(.leaseGSmallerD) }
            return
        }
        if settings.onStorageLoss == .stay { lease.applyGrant(issuedAt: granted, grace: timing.grace) }
        // A host that may not send all-lost may not rely on it either. A view without this host may already
        // be decided, by its own ballot with an unconfirmed publication or by a former run's ballot
        // ([VIEW-2a], [LEASE-A]).
        let isLoose = mutation.allLostTakenUnpublished || mutation.allLostUnpublished
        guard round.hadGoodAfterLateWriteWait || mutation.allLostInFreshRun,
            !isUnpublishedAdmission || isLoose, known.epoch == adopted.epoch
        else {
            let isOffered = oldestAllLost != .distantPast && oldestAllLost != .distantFuture
            if isOffered && oldestAllLost + timing.grace > now { mark(.leaseARefused) }
            return
        }
        let isAlone = members.count == 1
        lease.applyAllLost(
            oldest: isAlone ? now : oldestAllLost,
            isAlone: isAlone,
            now: now,
            grace: timing.grace
        )
        // Skip the majority lease after a fresh round, whose lease outlasts any promise.
        guard now - round.lastGood > timing.freshRoundAge, !givesWayToStorage(at: now) else { return }
        lease.applyMajority(
            peers: peers,
            others: members.without(own),
            limit: settings.majorityLease,
            grace: timing.grace,
            now: now,
            mutation
        )
    }

    /// With `on-storage-loss = fence`, a host gives way to a member that has the storage.
    func givesWayToStorage(at now: MonotonicInstant) -> Bool {
        settings.onStorageLoss == .fence && now - round.lastGood > timing.freshRoundAge
            && members.without(own).contains { hearsMember($0, at: now) && !peers[$0.row].isRoundOld }
    }

    /// Whether this host has decided a view that admits somebody, and does not know if it is published.
    ///
    /// The new member could then certify the old ones, and none of them would have stopped its echoes. Any
    /// other view has only members whose all-lost echoes end when they adopt it ([VIEW-2a]).
    var isUnpublishedAdmission: Bool {
        proposer.isDecidedUnpublished
            && proposer.value.members.contains { !adopted.includes($0, proposer.value.entries[$0].number) }
    }

    /// Checks whether the lease has expired; the fence loop also checks this independently.
    mutating func noticeExpiry(now: MonotonicInstant, into orders: inout Orders) {
        guard lifecycle == .member, lease.hasEnded(at: now) else { return }
        if adopted.state == .enabling {
            // [JOIN-3]: a host without VMs can simply disarm. With VMs it must fence: peers count from the
            // lease end.
            if hasGuests && !isReturning { return beginFence(.leaseExpired, now: now, into: &orders) }
            mark(.join3LeaseEnded)
            isLeaving = false
            disarm(.enablingExpired, into: &orders)
        } else if adopted.state == .active, !mayIsolate(at: now) {
            withdrawOrFence(.leaseExpired, now: now, into: &orders)
        }
    }

    /// Re-evaluates whether this host acts as master ([VIEW-6]).
    mutating func judgeMastership(now: MonotonicInstant, into orders: inout Orders) {
        noticeExpiry(now: now, into: &orders)
        let mayAct =
            lifecycle == .member && mayLead(own) && adopted.state == .active && adopted.master == own
            && known.epoch == adopted.epoch && (isStorageLive(at: now) || mutation.masterWithoutStorage)
            && (book.record.decided.epoch == adopted.epoch || mutation.masterUnpublished)
            && !proposer.isDecidedUnpublished && !isRestoring(at: now) && gate.isolatedSince == nil
        if lifecycle == .member && adopted.master == own && adopted.state == .active {
            if !isStorageLive(at: now) { mark(.view6NotStorageLive) }
            if book.record.decided.epoch != adopted.epoch { mark(.view6NotPublished) }
        }
        let acted = mastership.isActing
        guard mayAct || acted else { return }
        let acts = mastership.judge(
            mayAct: mayAct,
            view: adopted,
            own: own,
            peers: peers,
            largestD: settings.largestD,
            restartTerm: restartTerm,
            now: now,
            mutation
        )
        if acts != acted { orders.append(.announce(.mastershipChanged(acting: acts, adopted.epoch))) }
    }

    /// Disarms the watchdog and stops acting as a member; `ground` states why that is safe.
    mutating func disarm(_ ground: DisarmPermit.Ground, into orders: inout Orders) {
        orders.append(.disarm(DisarmPermit(ground)))
        (watchdog, restart, gate.isolatedSince) = (.closed, .none, nil)
        isReturning = false
        switch ground {
        case .left: lifecycle = .gone
        case .poolDisabled, .enablingExpired: lifecycle = .disabled
        case .unguarded: lifecycle = .unguarded
        case .neverAdopted, .withdrawn: break
        }
        wantsHeartbeat = true
    }

    /// Disarms because a decided view has disabled the pool ([LEAVE-2]).
    mutating func disarmForDisabled(into orders: inout Orders) {
        mark(.leave2Adopted)
        disarm(.poolDisabled, into: &orders)
    }
}
