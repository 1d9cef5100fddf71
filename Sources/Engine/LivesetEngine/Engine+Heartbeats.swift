public import PoolModel

// Receiving and sending heartbeats, and the promises in their echoes (section 5).
extension Engine {
    /// Processes a peer's heartbeat, which must be authentic, of this generation and not a replay.
    public mutating func heartbeatReceived(
        _ heartbeat: Heartbeat,
        now: MonotonicInstant,
        into orders: inout Orders
    ) {
        let host = heartbeat.sender
        guard host != own, host.row < settings.hostCount else { return }
        markIncarnation(heartbeat.incarnation, of: host)
        guard peers[host.row].meet(heartbeat.incarnation) else {
            mark(.inc1OldIncarnation)
            peers[host.row].recordOlder(heartbeat.incarnation, at: now, mutation)
            return handleOldIncarnation(heartbeat.incarnation, of: host)
        }
        if heartbeat.incarnation.nonce == peers[host.row].newest.nonce
            && heartbeat.sequence <= peers[host.row].lastSequence
        {
            return
        }
        applyState(of: heartbeat, now: now)
        applyEcho(of: heartbeat, now: now, into: &orders)
        if heartbeat.phase.isTombstone && peers[host.row].tombstone != heartbeat.incarnation {
            mark(.dead2Heard)
            peers[host.row].tombstone = heartbeat.incarnation
            round.isWanted = true
        }
        let entry = lifecycle.isBound ? adopted.entries[host] : known.entries[host]
        if entry.standing != .absent { certifyAtOnce(host, entry, now: now, into: &orders) }
        if let view = heartbeat.view {
            if view.epoch > known.epoch { mark(.view4Learnt) }
            learn(view, now: now, into: &orders)
        }
        if heartbeat.epoch > known.epoch { round.isWanted = true }
        conclude(now: now, into: &orders)
    }

    /// When `heartbeat` was sent, at most one interval too late; nil if it answers none of this run.
    ///
    /// Only its echo dates a heartbeat, because the network can delay or repeat it.
    public func sendTime(of heartbeat: Heartbeat, now: MonotonicInstant) -> MonotonicInstant? {
        let echo = heartbeat.echoes[own]
        guard echo.kind != .none, echo.nonce == incarnation.nonce else { return nil }
        return sends.issueTime(of: echo.sequence).map { min(now, $0 + timing.heartbeatInterval) }
    }

    private mutating func applyState(of heartbeat: Heartbeat, now: MonotonicInstant) {
        let row = heartbeat.sender.row
        // Keep the earlier start of the peer's isolation only if the peer was heard all the time.
        let since = peers[row].isHeard(at: now, timing) ? peers[row].isolatedSince : nil
        peers[row].isolatedSince = heartbeat.isIsolated ? since ?? now : nil
        peers[row].heardAt = now
        peers[row].lastSequence = heartbeat.sequence
        peers[row].heartbeatPhase = heartbeat.phase
        peers[row].heartbeatEpoch = heartbeat.epoch
        peers[row].isRoundOld = heartbeat.isRoundOld
        peers[row].wantsGrant = heartbeat.wantsGrant
        peers[row].saysStorageLost = heartbeat.isStorageLost
        peers[row].netOK = heartbeat.netOK
        peers[row].copy.hear(heartbeat)
        if heartbeat.phase.isTombstone { peers[heartbeat.sender.row].gaveNotice = false }
        peers[row].largestD = max(peers[row].largestD, heartbeat.certainlyDead)
        if heartbeat.phase == .unguarded { peers[row].recordUnguarded(heartbeat.incarnation.number, at: now) }
        // Answer a grant request at once instead of at the next interval. Only a host with fresh rounds does
        // this, so two hosts that both need grants never answer each other endlessly.
        let isFresh = round.lastGood != .distantPast && now - round.lastGood <= timing.freshRoundAge
        if heartbeat.wantsGrant && heartbeat.isRoundOld && isFresh { wantsHeartbeat = true }
    }

    private mutating func applyEcho(
        of heartbeat: Heartbeat,
        now: MonotonicInstant,
        into orders: inout Orders
    ) {
        let row = heartbeat.sender.row
        let echo = heartbeat.echoes[own]
        guard echo.kind != .none else { return }
        guard echo.nonce == incarnation.nonce, echo.number == incarnation.number else {
            mark(.inc1OtherRun)
            heardAs = max(heardAs, echo.number)
            // Give this number up, because a peer that knows a higher number ignores it.
            if lifecycle == .joining && echo.number > incarnation.number {
                stepBack(now: now, after: nil, into: &orders)
            }
            return
        }
        guard var issue = sends.issueTime(of: echo.sequence) else { return }
        if heartbeat.isGoing { recordNotice(of: heartbeat.sender) }
        handleUnguardedEcho(heartbeat, echoing: issue)
        if mutation.grantDatedAtReceipt { issue = now }
        guard lifecycle == .member else { return }
        let isLoose = mutation.grantAcrossEpochs || mutation.grantOutsideView
        guard heartbeat.epoch == adopted.epoch || isLoose else {
            if echo.kind == .grant { mark(.leaseMOtherEpoch) }
            return
        }
        guard adopted.includes(heartbeat.sender, heartbeat.incarnation.number) else { return }
        switch echo.kind {
        case .grant:
            mark(.leaseMGrantTaken)
            peers[row].newestGrant = max(peers[row].newestGrant, issue)
        case .allLost:
            if peers[row].allLostEpoch != heartbeat.epoch { peers[row].newestAllLost = .distantPast }
            peers[row].allLostEpoch = heartbeat.epoch
            peers[row].newestAllLost = max(peers[row].newestAllLost, issue)
        case .none, .plain:
            break
        }
    }

    /// Sends a heartbeat at each heartbeat interval, and at once after a change of state.
    mutating func sendHeartbeatIfDue(now: MonotonicInstant, into orders: inout Orders) {
        // Send more often near the lease's end: a network that returns then can still bring a grant.
        let isUrgent =
            lifecycle == .member && lease.hasStarted && lease.until - now < timing.shortLease
            && now - lease.until < timing.grace
        let pause = isUrgent ? timing.tickInterval / 2 : timing.heartbeatInterval
        guard now >= nextHeartbeatAt - timing.heartbeatInterval + pause || wantsHeartbeat else { return }
        switch lifecycle {
        case .surveying, .numbering: return
        case .gone: if fence.tombstonesSent >= 3 { return }
        case .joining, .holding, .arming, .renouncing, .resuming, .member, .departing, .disabled, .unguarded,
            .fencing:
            break
        }
        wantsHeartbeat = false
        let checkedAt = mutation.grantCheckedEarlier ? nextHeartbeatAt - timing.heartbeatInterval : now
        nextHeartbeatAt = now + timing.heartbeatInterval
        composeHeartbeat(now: now, checkedAt: checkedAt, into: &orders.heartbeat)
        orders.append(.broadcastHeartbeat)
        if phase.isTombstone { fence.tombstonesSent = min(fence.tombstonesSent + 1, 3) }
    }

    /// Composes the heartbeat.
    ///
    /// Every grant and all-lost echo is checked against this step's `now`, using evidence from before it
    /// ([TIME-4]).
    private mutating func composeHeartbeat(
        now: MonotonicInstant,
        checkedAt: MonotonicInstant,
        into heartbeat: inout Heartbeat
    ) {
        heartbeat.sender = own
        heartbeat.incarnation = incarnation
        heartbeat.sequence = sends.record(at: now)
        heartbeat.phase = phase
        heartbeat.epoch = shownEpoch
        let isOld = round.lastGood == .distantPast || now - round.lastGood > timing.freshRoundAge
        heartbeat.isRoundOld = isOld
        heartbeat.isStorageLost = !isStorageLive(at: now)
        heartbeat.wantsGrant = isOld && lifecycle == .member && settings.onStorageLoss == .stay
        heartbeat.netOK = health.isPublishedOK
        heartbeat.hold = partition.isHolding
        heartbeat.isGoing = isGoing
        heartbeat.isIsolated = lifecycle == .member && gate.isolatedSince != nil
        heartbeat.mayForgetUnguarded = mayForgetUnguarded
        let isOfThisNumber = round.acknowledgedNumber == incarnation.number
        heartbeat.acknowledgedSlot = isOfThisNumber ? round.acknowledgedSlot : 0
        heartbeat.certainlyDead = watchdog.isOpen ? timing.certainlyDead : settings.largestD
        markPromises(isOld: isOld, now: now)
        let giver = giver(at: checkedAt)
        var someoneIsBehind = false
        for host in others {
            heartbeat.echoes[host] = echo(for: host, giver: giver, now: now)
            let record = peers[host.row]
            if record.isHeard(at: now, timing) && record.heartbeatEpoch < adopted.epoch {
                someoneIsBehind = true
            }
        }
        // Attach the adopted view only while a peer is behind ([VIEW-4]).
        let hasAdopted =
            lifecycle == .member || lifecycle == .disabled || lifecycle == .fencing || lifecycle == .unguarded
        heartbeat.view = nil
        guard someoneIsBehind && hasAdopted else { return }
        heartbeat.view = adopted
        mark(lifecycle == .disabled ? .leave2Reports : .view4Reported)
    }

    private mutating func echo(for host: HostIndex, giver: GrantRule.Giver, now: MonotonicInstant) -> Echo {
        let record = peers[host.row]
        // Echo to an incarnation with an outdated number too, so that it learns that it is being ignored.
        let isOlderSpeaking = now - record.olderIncarnationAt < timing.networkTimeout
        guard record.lastSequence > 0 || isOlderSpeaking else { return .none }
        var echo = Echo(
            kind: .plain,
            number: record.newest.number,
            nonce: record.newest.nonce,
            sequence: record.lastSequence
        )
        guard adopted.includes(host, record.newest.number) || mutation.grantOutsideView else { return echo }
        let mayGrant = giver.mayGrant || mutation.grantWithoutStorage && giver.maySayAllLost
        if giver.maySayAllLost && !(mutation.grantWithoutStorage && deservesGrant(host)) {
            mark(.leaseASaid)
            echo.kind = .allLost
            peers[host.row].promisedAt = now
        } else if mayGrant && record.isHeard(at: now, timing) && deservesGrant(host) {
            mark(.leaseMGranted)
            echo.kind = .grant
            peers[host.row].promisedAt = now
            peers[host.row].grantedSequence = record.lastSequence
        }
        return echo
    }

    /// The state that decides whether this host may give promises ([LEASE-M], [LEASE-A]).
    ///
    /// A disarmed host keeps giving promises. Otherwise its peers could lose their leases ([LEAVE-2]).
    private func giver(at now: MonotonicInstant) -> GrantRule.Giver {
        let isLoose = mutation.allLostUnpublished || mutation.allLostSaidUnpublished
        let isBound =
            isStorageLive(at: now) ? proposer.isDecidedUnpublished : isUnpublishedAdmission && !isLoose
        return GrantRule.Giver(
            isMember: lifecycle == .member || lifecycle == .disabled || lifecycle == .unguarded,
            isStorageLive: isStorageLive(at: now),
            hasNewestView: known.epoch == adopted.epoch && !isBound,
            isLateWriteWaitOver: round.isLateWriteWaitOver,
            hadGoodAfterLateWriteWait: round.hadGoodAfterLateWriteWait || mutation.allLostInFreshRun
        )
    }

    /// Checks the conditions of a grant that concern the receiver.
    private mutating func deservesGrant(_ host: HostIndex) -> Bool {
        let answer = GrantRule.answer(
            peers[host.row],
            in: adopted.epoch,
            vouched: round.acknowledgedVouches[host],
            underWay: round.isInFlight ? round.slot?.vouches[host] : nil,
            mutation
        )
        switch answer {
        case .granted: return true
        case .notAsked: break
        case .oldSequence: mark(.leaseMOldSequence)
        case .vouchUnwritten: mark(.leaseMVouchUnwritten)
        case .vouchTakenBack: mark(.leaseMVouchTakenBack)
        }
        return false
    }

    /// Reports hosts that fell silent or came back.
    mutating func noticeSilence(now: MonotonicInstant, into orders: inout Orders) {
        for host in others {
            let isHeard = peers[host.row].isHeard(at: now, timing)
            if isHeard == peers[host.row].wasReportedUnheard {
                peers[host.row].wasReportedUnheard = !isHeard
                let heardAt = peers[host.row].heardAt
                orders.append(.announce(isHeard ? .peerHeard(host) : .peerUnheard(host, lastHeard: heardAt)))
            }
            guard isStorageLive(at: now), peers[host.row].freshAt != .distantPast else { continue }
            let isStale =
                !isStorageLive(host, at: now) && stillness(of: host, at: now) > timing.storageTimeout
            if isStale != peers[host.row].wasReportedStale {
                peers[host.row].wasReportedStale = isStale
                let freshAt = peers[host.row].freshAt
                orders.append(
                    .announce(isStale ? .peerSlotStale(host, lastChange: freshAt) : .peerSlotFresh(host))
                )
            }
        }
    }

    /// Requests an immediate round and heartbeat when a field that peers decide on changes.
    mutating func noticeRowChanges(now: MonotonicInstant) {
        var row = PublishedRow(
            netOK: health.isPublishedOK,
            epoch: shownEpoch,
            phase: phase,
            hold: partition.isHolding
        )
        for host in others where peers[host.row].isHeard(at: now, timing) { row.heard.insert(host) }
        for host in others where peers[host.row].isWithinGrace(at: now, timing) { row.vouched.insert(host) }
        if mayWithdraw { row.vouched.insert(own) }
        guard row != published else { return }
        published = row
        round.isWanted = true
        wantsHeartbeat = true
    }
}
