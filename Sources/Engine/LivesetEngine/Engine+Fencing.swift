public import PoolModel

// How a host stops: it self-fences, leaves, or is disabled with the pool ([VIEW-5], [LEAVE-1], [LEAVE-2],
// [DEAD-2]).
extension Engine {
    /// Stops this host.
    ///
    /// The fence loop fires at its time limit, even if the other steps have not finished.
    mutating func beginFence(
        _ reason: SelfFenceReason,
        isShutdown: Bool = false,
        now: MonotonicInstant,
        into orders: inout Orders
    ) {
        guard lifecycle != .fencing, lifecycle != .gone else { return }
        var heard = HostSet()
        for host in others where peers[host.row].isHeard(at: now, timing) { heard.insert(host) }
        var lastGrant = MonotonicInstant.distantPast
        for host in others { lastGrant = max(lastGrant, peers[host.row].newestGrant) }
        let figures = FenceFigures(
            epoch: adopted.epoch,
            leaseEnd: lease.until,
            lastGoodRound: round.lastGood,
            lastGrant: lastGrant,
            heard: heard,
            members: members
        )
        markFence(reason)
        lifecycle = .fencing
        fence = FenceProgress(reason: reason, startedAt: now, isShutdown: isShutdown)
        lastFence = reason
        fenceReason = composeFenceReason(reason, figures, now: now)
        orders.append(.selfFence(reason))
        orders.append(.announce(.selfFence(reason, figures)))
        wantsHeartbeat = true
        round.isWanted = true
    }

    /// Whether this host would give its membership up without a reset ([LEAVE-5]).
    var mayWithdraw: Bool {
        (isEmpty || mutation.withdrawsWithGuests) && !settings.hasMasterLock && !fence.isUnguarding
    }

    /// Ends a membership that has lost its lease or its place in the view.
    ///
    /// Until the watchdog is disarmed, the fence loop still resets the host when the lease is over.
    mutating func withdrawOrFence(_ reason: SelfFenceReason, now: MonotonicInstant, into orders: inout Orders)
    {
        guard mayWithdraw, reason == .leaseExpired || known.entries[own].reason != .askedOut else {
            return beginFence(reason, now: now, into: &orders)
        }
        mark(reason == .leaseExpired ? .leave5LeaseEnded : .leave5Removed)
        fence = FenceProgress(reason: reason, startedAt: now, isWithdrawal: true)
        orders.append(.announce(.withdrawing(reason)))
        guard mutation.withdrawalUnrecorded else { return beginDeparture(into: &orders) }
        lifecycle = .departing
        spentPersisted(true, now: now, into: &orders)
    }

    /// The answer to `selfFence`: every guest is proved stopped, or that could not be proved.
    public mutating func guestsStopped(proven: Bool, now: MonotonicInstant, into orders: inout Orders) {
        if lifecycle == .fencing {
            if proven {
                hasGuests = false
                fence.isSpendPending = true
                if mutation.spentUnrecorded { fence.isSpent = true }
                // A tombstone requires this record, so that no later run uses the number ([INC-1]).
                persist(.spent, into: &orders)
            } else {
                mark(.dead2Unproven)
                fire(into: &orders)
            }
        }
        conclude(now: now, into: &orders)
    }

    /// Handles the result of recording the number as spent; on success the tombstone may be issued.
    mutating func spentPersisted(_ succeeded: Bool, now: MonotonicInstant, into orders: inout Orders) {
        mark(succeeded ? .inc1Spent : .inc1SpentFailed)
        switch lifecycle {
        case .fencing:
            // Ignore the record of a leave that a guest start interrupted. It does not prove that guests
            // stopped.
            guard fence.isSpendPending else { return }
            guard succeeded else {
                fire(into: &orders)
                return
            }
            fence.isSpent = true
            wantsHeartbeat = true
            round.isWanted = true
        case .departing:
            // Without the record there is no tombstone. The shell has logged the error, and the next tick
            // retries.
            fence.isSpent = succeeded
            fence.isSpendPending = false
            if succeeded && fence.isWithdrawal { disarm(.withdrawn, into: &orders) }
            wantsHeartbeat = true
            round.isWanted = true
        case .renouncing:
            if succeeded {
                if watch.metOther {
                    beginSurvey()
                } else {
                    adoptNumber(incarnation.number.next, into: &orders)
                }
                nextArmingAt = now + max(.seconds(10), timing.grace)
            } else {
                renounce(into: &orders)
            }
        case .disabled:
            fence.isSpent = succeeded
            fence.isSpendPending = false
            round.isWanted = true
        case .surveying, .numbering, .joining, .holding, .arming, .resuming, .member, .gone, .unguarded:
            break
        }
    }

    /// Fires or disarms if the slot that just reached the medium permits it.
    mutating func recordTombstoneWritten(now: MonotonicInstant, into orders: inout Orders) {
        guard let slot = round.slot else { return }
        if slot.phase == .unguarded { fence.isUnguardedWritten = true }
        switch lifecycle {
        case .fencing:
            guard slot.phase == .fenced else { return }
            mark(.dead2Written)
            endFence(into: &orders)
        case .departing:
            guard slot.phase == .left else { return }
            if fence.isWithdrawal && !isLeaving { return rejoin(now: now) }
            mark(.leave1Written)
            disarm(.left, into: &orders)
        case .surveying, .numbering, .joining, .holding, .arming, .renouncing, .resuming, .unguarded, .gone,
            .disabled, .member:
            break
        }
    }

    /// Resets the host after its tombstone, unless the system is about to end it anyway ([LEAVE-3]).
    private mutating func endFence(into orders: inout Orders) {
        guard fence.isShutdown, !fence.hasFired else { return fire(into: &orders) }
        mark(.leave3Disarmed)
        disarm(.left, into: &orders)
    }

    private mutating func fire(into orders: inout Orders) {
        guard !fence.hasFired else { return }
        fence.hasFired = true
        orders.append(.fire)
    }

    /// Without storage, sends the tombstone in a few heartbeats and then resets the host.
    mutating func advanceFence(now: MonotonicInstant, into orders: inout Orders) {
        guard lifecycle == .fencing, fence.isSpent, !fence.hasFired else { return }
        guard !isStorageLive(at: now) || now - fence.startedAt > timing.tombstoneWait else { return }
        guard fence.tombstonesSent >= 3 else { return wantsHeartbeat = true }
        mark(.dead2Sent)
        endFence(into: &orders)
    }

    /// Starts leaving after a view without this host was decided at its request.
    mutating func beginDeparture(into orders: inout Orders) {
        lifecycle = .departing
        spend(into: &orders)
    }

    private mutating func spend(into orders: inout Orders) {
        guard !fence.isSpent, !fence.isSpendPending else { return }
        fence.isSpendPending = true
        persist(.spent, into: &orders)
    }

    /// Whether guests run under this host's current incarnation number.
    ///
    /// A guest that appears once the number is spent was started by hand. It joins with the next number
    /// ([JOIN-3]).
    var hasGuestsOfItsNumber: Bool { hasGuests && !fence.isSpent }

    /// Advances a host that is leaving or disabled.
    ///
    /// The last member does not wait for a view ([LEAVE-1]). A disabled host without guests spends its number
    /// once every member has shown the view or the certainly-dead time D has passed ([LEAVE-2]).
    mutating func advanceDeparture(now: MonotonicInstant, into orders: inout Orders) {
        switch lifecycle {
        case .member:
            if isLeaving && members.count == 1 && !hasGuests && isStorageLive(at: now) {
                mark(.leave1Last)
                beginDeparture(into: &orders)
            }
        case .departing:
            spend(into: &orders)
        case .disabled:
            if adopted.state == .enabling || known.state != .disabled {
                return handleEnabled(now: now, into: &orders)
            }
            guard !hasGuestsOfItsNumber else { return }
            var behind = false
            for host in members where host != own && peers[host.row].shownEpoch < adopted.epoch {
                behind = true
            }
            if !behind || now - adoptedAt > settings.largestD {
                mark(behind ? .leave2AfterD : .leave2AllShown)
                spend(into: &orders)
            }
            // [JOIN-3]: when the pool is enabled again, rejoin under a new number.
            if fence.isSpent && someoneAsksEnable(now: now) { rejoin(now: now) }
        case .surveying, .numbering, .joining, .holding, .arming, .renouncing, .resuming, .gone, .unguarded,
            .fencing:
            break
        }
    }

    /// Handles a host whose lease ended during enabling, or that the pool left behind ([JOIN-3]).
    ///
    /// The host spends its number, so that nobody waits for it, and rejoins under a new one. If the pool was
    /// disabled meanwhile, it first waits for a request to enable it.
    private mutating func handleEnabled(now: MonotonicInstant, into orders: inout Orders) {
        guard !hasGuestsOfItsNumber else { return }
        mark(.join3LeftBehind)
        spend(into: &orders)
        let isWanted = known.state != .disabled || someoneAsksEnable(now: now)
        if fence.isSpent && isWanted { rejoin(now: now) }
    }

    private mutating func rejoin(now: MonotonicInstant) {
        mark(fence.isWithdrawal ? .leave5Anew : .join3Anew)
        if fence.isWithdrawal {
            (requests, change) = (PoolRequests(), nil)
            // Count this as a return from isolation: the outage that ended this host's lease may still hide
            // other hosts ([GATE-5]).
            if fence.reason == .leaseExpired { (gate.cutOffAt, gate.returnedAt) = (.distantPast, now) }
        }
        proposer.finish()
        forgetMembership()
        adopted = .zero
        (members, removed) = (HostSet(), HostSet())
        // Another host may have taken this host's place, so check before taking a new number ([INC-2]).
        watch = FormerIncarnationWatch()
        beginSurvey()
    }

    private mutating func forgetMembership() {
        fence = FenceProgress()
        lease.reset()
        (gate.isolatedSince, gate.openUntil) = (nil, .distantPast)
        firstAdoptedAt = .distantPast
        partition.reset()
    }

    /// Rejoins under the same number with VMs running, when the pool is enabled again ([JOIN-3]).
    ///
    /// Peers see the host as a member only once its watchdog is open, which needs a lease ([LEASE-2]). See
    /// decision 0039.
    mutating func comeBack(now: MonotonicInstant, into orders: inout Orders) {
        mark(.join3Back)
        forgetMembership()
        isReturning = true
        lifecycle = .member
        adopt(known, now: now, into: &orders)
    }

    /// Keeps the host disabled because the pool did not wait for it or its watchdog did not open.
    ///
    /// The host's VMs keep running. No peer certifies the host dead by time, because its slot always showed
    /// *disabled*.
    mutating func stayDisabled(into orders: inout Orders) {
        mark(.join3StaysDisabled)
        isLeaving = false
        disarm(.enablingExpired, into: &orders)
    }
}
