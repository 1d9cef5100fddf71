public import PoolModel

// Rounds of the statefile: what is written, what was read, and when a round is good ([LEASE-S]).
extension Engine {
    /// The newest good round is younger than the storage timeout Ts, and the newest view was read
    /// ([LEASE-1]).
    func isStorageLive(at now: MonotonicInstant) -> Bool {
        round.lastGood != .distantPast && now - round.lastGood < timing.storageTimeout
    }

    /// Whether `host`'s slot changed within the storage timeout plus one round interval (Ts + r), counted
    /// over this host's own good rounds.
    func isStorageLive(_ host: HostIndex, at now: MonotonicInstant) -> Bool {
        if host == own { return isStorageLive(at: now) }
        let record = peers[host.row]
        return record.freshAt != .distantPast
            && now - record.freshAt <= timing.storageTimeout + timing.roundInterval
    }

    /// How long `host`'s slot has been unchanged while this host was able to read it.
    func stillness(of host: HostIndex, at now: MonotonicInstant) -> TimeSpan {
        now - max(peers[host.row].freshAt, round.gapEndedAt, startedAt)
    }

    /// Starts a round when one is due or requested and none is in flight.
    mutating func startRoundIfDue(now: MonotonicInstant, into orders: inout Orders) {
        guard !round.isInFlight, lifecycle.doesRounds else { return }
        // An isolated host runs rounds more often, because its guests wait for them ([GATE-3]).
        let usual = gate.isolatedSince == nil ? timing.roundInterval : timing.roundInterval / 4
        let interval = isStorageLive(at: now) ? usual : min(timing.roundInterval, timing.storageRetryInterval)
        if now >= round.certificateDueAt { (round.isWanted, round.certificateDueAt) = (true, .distantFuture) }
        guard round.isWanted || now - round.startedAt >= interval else { return }
        round.isWanted = false
        round.isInFlight = true
        round.startedAt = now
        round.id += 1
        for host in others { peers[host.row].copy.beginRound() }
        var request = RoundRequest(id: round.id)
        if round.hasSurveyed && incarnation.number != .none { request.slot = composeSlot(now: now) }
        request.yields = lifecycle == .joining || lifecycle == .holding || lifecycle == .arming
        request.replaced = replaced
        (request.restartsLateWriteWait, round.restartsLateWriteWait) = (round.restartsLateWriteWait, false)
        request.ballot = prepareBallot()
        request.readsBallots = shouldReadBallots(now: now)
        round.shortIn = .zero
        if let rows = rowsAtRest { (request.rowLimit, round.shortIn) = (UInt8(rows), known.epoch) }
        round.slot = request.slot
        round.hasBallot = request.ballot != nil
        if let slot = request.slot { announceOwnTombstone(slot) }
        orders.round = request
        orders.append(.startRound)
    }

    private mutating func announceOwnTombstone(_ slot: Slot) {
        if lifecycle == .fencing && slot.phase == .fenced { fence.isTombstoneDue = true }
    }

    private var isViewInDoubt: Bool {
        !book.isCertain || round.sawFlag || proposer.instance != .zero || !lifecycle.isBound
    }

    /// How many rows to read if the vacant rows at the end cannot have changed; nil to read all ([VIEW-1a]).
    ///
    /// One round in 256 reads all rows anyway, so that damage there shows before a ballot needs them.
    private var rowsAtRest: Int? {
        guard lifecycle == .member, !isViewInDoubt, known.epoch == adopted.epoch, removed.isEmpty,
            round.id % 256 != 0
        else { return nil }
        var rows = settings.hostCount
        while rows > own.row + 1, known.entries[HostIndex(rows - 1)].isVacant { rows -= 1 }
        return rows < settings.hostCount ? rows : nil
    }

    private func shouldReadBallots(now: MonotonicInstant) -> Bool {
        if isViewInDoubt { return true }
        return now - round.lastBallotsRead >= timing.ballotReadInterval
    }

    /// Composes this host's slot from what is known in this step ([TIME-4]).
    mutating func composeSlot(now: MonotonicInstant) -> Slot {
        round.slotSequence += 1
        round.history.begin()
        var slot = Slot(emptyFor: own)
        slot.sequence = round.slotSequence
        slot.incarnation = incarnation
        slot.phase = phase
        slot.epoch = shownEpoch
        // Publish the pool's largest certainly-dead time D until the watchdog's actual timeout is in force.
        // Peers keep using that D for the rest of the incarnation.
        slot.certainlyDead = watchdog.isOpen ? timing.certainlyDead : settings.largestD
        slot.grace = timing.grace
        slot.watchdog = watchdog.isOpen ? timing.watchdog : .zero
        slot.ballotInstance = proposer.instance
        slot.netOK = health.isPublishedOK
        slot.hold = partition.isHolding
        slot.lateWriteWaitOver = round.isLateWriteWaitOver
        slot.hasGuests = hasGuests
        slot.isGoing = isGoing
        if hasNoLinks { slot.hears[own] = incarnation.number }
        if mayWithdraw { slot.vouches[own] = incarnation.number }
        slot.isGateInForce = gate.proof == .holds && watchdog.isOpen
        slot.isOnlyIncarnation = watch.isAlone && (isPlaceProved || mutation.unguardedReplaced)
        slot.origin = settings.origin
        slot.weight = settings.weight
        slot.recentRemovals = start.recentRemovals
        slot.selfFences = start.selfFences
        slot.featureLevel = settings.featureLevel
        (slot.release, slot.configuration) = (settings.release, configuration)
        slot.lastFence = lastFence
        slot.fenceReason = fenceReason
        slot.requests = requests
        for host in others {
            let record = peers[host.row]
            if record.isHeard(at: now, timing) { slot.hears[host] = record.newest.number }
            if lifecycle == .member && isVouchable(host) && record.isWithinGrace(at: now, timing) {
                slot.vouches[host] = record.newest.number
            }
            // A host that withdraws shows a view that it has not adopted, and may have promised until then.
            let isLeftOut =
                adopted.entries[host].standing != .member
                || !showsAdoptedView && known.entries[host].standing != .member
                    && !mutation.agesOfAdoptedView
            if isLeftOut && !mutation.agesUnstated {
                slot.grantAges[host] = grantAge(host, now: now)
            }
        }
        return slot
    }

    private func isVouchable(_ host: HostIndex) -> Bool {
        adopted.includes(host, peers[host.row].newest.number) && known.epoch == adopted.epoch
    }

    /// The age of the newest promise to `host`; a run counts its own start as a grant to every host
    /// ([DEAD-1] (c)).
    private func grantAge(_ host: HostIndex, now: MonotonicInstant) -> GrantAge {
        GrantRule.statedAge(
            promisedAt: peers[host.row].promisedAt,
            startedAt: mutation.ownStartNoGrant ? .distantPast : startedAt,
            horizon: largestD(of: host) + (mutation.agesEndAfterD ? .zero : settings.largestMajorityLease),
            now: now
        )
    }

    /// Processes the result of the round that `startRound` ordered, even if it is late.
    public mutating func roundCompleted(
        _ result: RoundResult,
        now: MonotonicInstant,
        into orders: inout Orders
    ) {
        guard round.isInFlight, result.id == round.id else { return }
        round.isInFlight = false
        round.lastEndedAt = now
        (round.lastWrite, round.lastRead) = (result.slotWrite, result.slotsRead)
        round.unsettled = result.unsettledSubBlocks
        if mutation.lateWriteWaitSkipped && !result.formerIncarnationsSettled { round.unsettled = 0 }
        let isSettled = result.formerIncarnationsSettled || mutation.lateWriteWaitSkipped
        let endsLateWriteWait = isSettled && !round.isLateWriteWaitOver
        if endsLateWriteWait {
            round.isLateWriteWaitOver = true
            round.isWanted = true
        }
        if result.slotWrite == .succeeded { round.history.succeed() }
        judgeOwnSlot(result, now: now, into: &orders)
        withdrawVouches(result)
        let wroteBallot = round.hasBallot && book.finish(result.ballotWrite)
        let wasPublishing = proposer.isDecidedUnpublished
        if gate.isolatedSince != nil, result.slotWrite == .succeeded,
            mutation.returnReadsFirst && !result.slotsRead
                || mutation.returnWithoutViews && result.slotsRead
        {
            orders.append(.renewLease(until: result.issuedAt + timing.grace))
        }
        if result.slotsRead { readSlots(result, now: now, into: &orders) }
        if result.ballotsRead { readBallots(result, now: now, into: &orders) }
        // Read the ballots again: a former run's last write may have landed after this read (decision 0031).
        if endsLateWriteWait { book.doubt() }
        if result.slotsRead && result.ballotsRead && (!round.hasSurveyed || lifecycle == .surveying) {
            survey(result, now: now, into: &orders)
        }
        // A newer view may have hosts in the rows that were left out ([VIEW-1a]).
        let isTooShort = round.shortIn != .zero && (round.shortIn != known.epoch || round.sawFlag)
        if isTooShort {
            (round.isWanted, round.sawFlag) = (true, true)
        } else {
            applyIfGood(result, now: now, into: &orders)
        }
        if lifecycle == .arming { completeAdmission(now: now, into: &orders) }
        advanceBallot(result, wrote: wroteBallot, now: now, into: &orders)
        if wasPublishing && !proposer.isDecidedUnpublished {
            mark(wroteBallot && round.stage == .publishing ? .view2aWritten : .view2aRead)
        }
        if result.slotsRead, !isTooShort { certify(result, now: now, into: &orders) }
        if result.slotWrite == .succeeded { recordTombstoneWritten(now: now, into: &orders) }
        switch lifecycle {
        case .member: evaluate(now: now, into: &orders)
        case .joining, .disabled: considerForming(now: now, into: &orders)
        case .surveying, .numbering, .holding, .arming, .renouncing, .resuming, .departing, .gone, .unguarded,
            .fencing:
            break
        }
        round.slot = nil
        conclude(now: now, into: &orders)
    }

    private mutating func readSlots(_ result: RoundResult, now: MonotonicInstant, into orders: inout Orders) {
        round.sawFlag = false
        for host in others {
            let hadTombstone = peers[host.row].tombstone
            markRow(result.slots[host.row], of: host)
            forgetClone(of: host, whoseRowShows: result.slots[host.row], now: now)
            let isNewer = peers[host.row].observe(result.slots[host.row], at: now, timing, mutation)
            judgeEarlierIncarnations(of: host, now: now)
            let slot = peers[host.row].slot
            if isNewer {
                if peers[host.row].tombstone != hadTombstone { round.isWanted = true }
                if slot.phase.isTombstone { peers[host.row].gaveNotice = false }
                // Take no notice after a gap in this host's rounds, because the slot may be of any age.
                if slot.isGoing, isStorageLive(at: now) { recordNotice(of: host) }
            }
            if slot.ballotInstance > known.epoch || slot.epoch > known.epoch {
                mark(slot.epoch > known.epoch ? .view1EpochSeen : .view1FlagSeen)
                round.sawFlag = true
            }
            for gone in removed where gone != host {
                departures.record(
                    host,
                    peers[host.row],
                    removed: gone,
                    removedIn: adopted.entries[gone].removedIn,
                    mutation
                )
            }
        }
        if round.sawFlag && !result.ballotsRead { round.isWanted = true }
        judgeCopies(now: now)
    }

    /// Forgets a clone's higher number, so that the member which the pool admitted without knowing of the
    /// clone is heard again ([INC-1]).
    private mutating func forgetClone(
        of host: HostIndex,
        whoseRowShows reading: SlotReading,
        now: MonotonicInstant
    ) {
        let number = reading.slot.incarnation.number
        guard number < peers[host.row].newest.number,
            reading.verdict == .valid, reading.fingerprint != peers[host.row].fingerprint,
            known.includes(host, number), !mutation.cloneRemembered
        else { return }
        peers[host.row].forgetNewest(ifSilentFor: largestD(of: host), at: now)
    }

    /// The highest number of `host` that counts; it falls only when a clone is forgotten ([INC-1]).
    public func newestNumber(of host: HostIndex) -> IncarnationNumber { peers[host.row].newest.number }

    /// Checks whether the newest incarnation of `host` proves that its earlier ones are over ([DEAD-3]).
    private mutating func judgeEarlierIncarnations(of host: HostIndex, now: MonotonicInstant) {
        guard peers[host.row].onlyIncarnation < peers[host.row].newest.number else { return }
        let entry = known.entries[host]
        var silentSince = peers[host.row].olderIncarnationAt
        let isOpen = entry.standing != .absent && !peers[host.row].isCertified(entry.number)
        if isOpen, entry.number < peers[host.row].newest.number {
            silentSince = waitStart(evidence: silentSince, majorityEndedAt: majorityEnd(of: host, now: now))
        }
        peers[host.row].judgeEarlierIncarnations(
            at: now,
            timing,
            unprovedEnd: silentSince + largestD(of: host)
        )
    }

    /// Withdraws each vouch that the new slot omits, even if the rest of the round fails ([LEASE-M]).
    ///
    /// A new vouch counts only once the round is good.
    private mutating func withdrawVouches(_ result: RoundResult) {
        guard let slot = round.slot, result.slotWrite == .succeeded || result.slotWrite == .unknown else {
            return
        }
        for host in others where slot.vouches[host] != round.acknowledgedVouches[host] {
            round.acknowledgedVouches[host] = .none
        }
    }

    /// Records the round if it is good.
    ///
    /// In a good round the slot write and the read succeed, and this host's slot reads back as written. The
    /// read shows no view newer than the known one, and the ballot blocks were read within the storage
    /// timeout Ts.
    private mutating func applyIfGood(_ result: RoundResult, now: MonotonicInstant, into orders: inout Orders)
    {
        if result.ballotsRead { round.lastBallotsRead = result.readIssuedAt }
        guard let slot = round.slot, result.slotWrite == .succeeded, result.slotsRead else { return }
        guard isOwnSlotBack(slot, result, now: now), !round.isDivided else { return }
        // Read the ballots after a gap as long as the grace period G. This host may be removed and certified
        // by then, and a torn slot may hide that ([GATE-3]).
        if now - round.lastGood >= timing.grace, !result.ballotsRead {
            (round.isWanted, round.sawFlag) = (true, true)
        }
        guard !round.sawFlag || result.ballotsRead || mutation.newerViewUnread else {
            return mark(.leaseSFlagUnread)
        }
        guard result.issuedAt - round.lastBallotsRead <= timing.storageTimeout else {
            return mark(.leaseSBallotsOld)
        }
        if !mutation.newerViewUnread {
            if lifecycle == .member && known.epoch != adopted.epoch { return }
            for host in others where peers[host.row].slot.epoch > known.epoch { return }
        }
        if now - round.lastGoodCompleted > timing.storageTimeout {
            if round.lastGood != .distantPast { mark(.lease1Back) }
            round.gapEndedAt = now
            round.goodSince = now
        }
        if round.lastGood != .distantPast, now - round.lastGood >= timing.grace { round.outageEndedAt = now }
        (round.lastGoodCompleted, round.certificateDueAt) = (now, .distantFuture)
        round.lastGood = max(round.lastGood, mutation.leaseDatedAtCompletion ? now : result.issuedAt)
        round.lastGoodReadIssued = result.readIssuedAt
        round.acknowledgedVouches = slot.vouches
        round.acknowledgedVouches[own] = .none
        if round.isLateWriteWaitOver && slot.lateWriteWaitOver { round.hadGoodAfterLateWriteWait = true }
        mastership.applyRound(showing: slot.epoch, at: now, timing: timing, mutation)
    }

    /// Checks that this host's slot reads back as written (section 10).
    ///
    /// A rolled-back or split replica shows a different slot.
    @inline(__always)
    private mutating func isOwnSlotBack(_ slot: Slot, _ result: RoundResult, now: MonotonicInstant) -> Bool {
        let reading = result.slots[own.row]
        let isBack =
            reading.verdict == .valid && reading.slot.sequence == slot.sequence
            && reading.slot.incarnation == slot.incarnation
        if isBack {
            round.acknowledgedSlot = slot.sequence
            round.acknowledgedNumber = slot.incarnation.number
            round.mismatchSince = nil
        } else {
            if round.mismatchSince == nil { round.mismatchSince = now }
            mark(.leaseSReadBack)
            mastership.unpublish()
        }
        return isBack
    }
}
