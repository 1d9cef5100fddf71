public import PoolModel

// How a host stops: by force, at its own wish, or with the pool ([VIEW-5], [LEAVE-1], [LEAVE-2], [DEAD-2]).
extension Engine {
    /// Stops this host.
    ///
    /// The fence loop fires by itself when its bound is over, whatever becomes of the rest.
    mutating func beginFence(_ reason: SelfFenceReason, now: MonotonicInstant, into orders: inout Orders) {
        guard life != .fencing, life != .gone else { return }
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
        life = .fencing
        fence = FenceProgress(reason: reason, startedAt: now)
        lastFence = reason
        lastWords = composeLastWords(reason, figures, now: now)
        orders.append(.selfFence(reason))
        orders.append(.announce(.selfFence(reason, figures)))
        wantsHeartbeat = true
        round.isWanted = true
    }

    /// The answer to `selfFence`: every guest is proved stopped, or that could not be proved.
    public mutating func guestsStopped(proven: Bool, now: MonotonicInstant, into orders: inout Orders) {
        if life == .fencing {
            if proven {
                hasGuests = false
                fence.isSpendPending = true
                if mutation.spentUnrecorded { fence.isSpent = true }
                // No tombstone without this record: no later run may use the number ([INC-1]).
                orders.append(
                    .persist(PersistedIncarnation(boot: start.boot, number: incarnation.number, mark: .spent))
                )
            } else {
                mark(.dead2Unproven)
                fire(into: &orders)
            }
        }
        conclude(now: now, into: &orders)
    }

    /// The number is spent for good: the tombstone may be issued.
    mutating func spentPersisted(_ succeeded: Bool, now: MonotonicInstant, into orders: inout Orders) {
        mark(succeeded ? .inc1Spent : .inc1SpentFailed)
        switch life {
        case .fencing:
            // The record of a leave that a guest overtook says nothing of the guests.
            guard fence.isSpendPending else { return }
            guard succeeded else {
                fire(into: &orders)
                return
            }
            fence.isSpent = true
            wantsHeartbeat = true
            round.isWanted = true
        case .departing:
            // Without the record there is no tombstone; the shell has told why, and the next tick tries
            // again.
            fence.isSpent = succeeded
            fence.isSpendPending = false
            wantsHeartbeat = true
            round.isWanted = true
        case .renouncing:
            if succeeded {
                if watch.metOther { beginSurvey() } else { take(incarnation.number.next, into: &orders) }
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

    /// A slot of this host reached the medium.
    mutating func noteTombstoneWritten(into orders: inout Orders) {
        guard let slot = round.slot else { return }
        switch life {
        case .fencing:
            guard slot.phase == .fenced else { return }
            mark(.dead2Written)
            fire(into: &orders)
        case .departing:
            guard slot.phase == .left else { return }
            mark(.leave1Written)
            disarm(.left, into: &orders)
        case .member:
            guard slot.phase == .unguarded, watchdog.isOpen else { return }
            mark(.leave2UnguardedWritten)
            disarm(.unguarded, into: &orders)
        case .surveying, .numbering, .joining, .holding, .arming, .renouncing, .resuming, .unguarded, .gone,
            .disabled:
            break
        }
    }

    private mutating func fire(into orders: inout Orders) {
        guard !fence.hasFired else { return }
        fence.hasFired = true
        orders.append(.fire)
    }

    /// Without storage the tombstone goes by datagram alone: a few of them, then the reset.
    mutating func advanceFence(now: MonotonicInstant, into orders: inout Orders) {
        guard life == .fencing, fence.isSpent, !fence.hasFired else { return }
        guard !isStorageLive(at: now) || now - fence.startedAt > timing.watchdog / 2 else { return }
        guard fence.tombstonesSent >= 3 else { return wantsHeartbeat = true }
        mark(.dead2Sent)
        fire(into: &orders)
    }

    /// A view without this host was decided at its own wish.
    mutating func beginDeparture(into orders: inout Orders) {
        life = .departing
        spend(into: &orders)
    }

    private mutating func spend(into orders: inout Orders) {
        guard !fence.isSpent, !fence.isSpendPending else { return }
        fence.isSpendPending = true
        orders.append(
            .persist(PersistedIncarnation(boot: start.boot, number: incarnation.number, mark: .spent))
        )
    }

    /// [LEAVE-1]: the last member does not wait for a view; [LEAVE-2]: a disabled host spends its number when
    /// it runs
    /// no guest and everyone showed the view or D has passed.
    mutating func advanceDeparture(now: MonotonicInstant, into orders: inout Orders) {
        switch life {
        case .member:
            if isLeaving && members.count == 1 && !hasGuests && isStorageLive(at: now) {
                mark(.leave1Last)
                beginDeparture(into: &orders)
            }
        case .departing:
            spend(into: &orders)
        case .disabled:
            if adopted.state == .enabling || known.state != .disabled {
                return followEnabled(now: now, into: &orders)
            }
            guard !hasGuests else { return }
            var behind = false
            for host in members where host != own && peers[host.row].shownEpoch < adopted.epoch {
                behind = true
            }
            if !behind || now - adoptedAt > settings.largestD {
                mark(behind ? .leave2AfterD : .leave2AllShown)
                spend(into: &orders)
            }
            // [JOIN-3]: enabled anew, under a new number.
            if fence.isSpent && someoneAsksEnable(now: now) { rejoin() }
        case .surveying, .numbering, .joining, .holding, .arming, .renouncing, .resuming, .gone, .unguarded,
            .fencing:
            break
        }
    }

    /// [JOIN-3]: this host's lease ended while the pool was being enabled, or the pool went on without it.
    ///
    /// It gives its number up, so that nobody waits for it, and asks to be let in under a new one; where the
    /// pool was disabled meanwhile, once it is to be enabled again.
    private mutating func followEnabled(now: MonotonicInstant, into orders: inout Orders) {
        guard !hasGuests else { return }
        mark(.join3LeftBehind)
        spend(into: &orders)
        let isWanted = known.state != .disabled || someoneAsksEnable(now: now)
        if fence.isSpent && isWanted { rejoin() }
    }

    private mutating func rejoin() {
        mark(.join3Anew)
        forgetMembership()
        adopted = .zero
        (members, removed) = (HostSet(), HostSet())
        // Its place may have been taken meanwhile: it looks before it takes a new number ([INC-2]).
        watch = FormerLifeWatch()
        beginSurvey()
    }

    private mutating func forgetMembership() {
        fence = FenceProgress()
        lease.reset()
        firstAdoptedAt = .distantPast
        partition.reset()
    }

    /// [JOIN-3]: enabled anew with its VMs running, under the number that it has (docs/decisions/0039).
    ///
    /// It is a member in what others see once its watchdog is open, which needs a lease ([LEASE-2]).
    mutating func comeBack(now: MonotonicInstant, into orders: inout Orders) {
        mark(.join3Back)
        forgetMembership()
        isReturning = true
        life = .member
        adopt(known, now: now, into: &orders)
    }

    /// The pool did not wait for this host, or its watchdog did not open: its VMs go on as they did.
    ///
    /// Nobody counts it dead by time: its slot never said otherwise than *disabled*.
    mutating func stayDisabled(into orders: inout Orders) {
        mark(.join3StaysDisabled)
        isLeaving = false
        disarm(.enablingExpired, into: &orders)
    }

    /// [LEAVE-2]: a host is disarmed once *unguarded* is on the disk (`noteTombstoneWritten`), or every host
    /// that could certify it has echoed a heartbeat that says so (docs/decisions/0030).
    ///
    /// Until then it goes on as a member: a lease that ends stops it, as if nobody had asked.
    mutating func advanceUnguarded(now: MonotonicInstant, into orders: inout Orders) {
        guard fence.isUnguarding, life == .member, watchdog.isOpen else { return }
        let concerned = members.union(uncertified)
        for host in others where concerned.contains(host) || peers[host.row].isHeard(at: now, timing) {
            guard peers[host.row].newestEcho > fence.startedAt else { return mark(.leave2UnguardedWaits) }
        }
        mark(.leave2UnguardedHeard)
        disarm(.unguarded, into: &orders)
    }
}
