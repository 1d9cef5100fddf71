import PoolModel

/// The next view that a host would propose, and the reason for it.
struct Desire: BitwiseCopyable {
    var view: View
    /// The first host that the view removes or admits.
    var host: HostIndex?
    /// Why `host` leaves; nil for a join or another change.
    var reason: RemovalReason?
    /// The members that stay: the lowest storage-live one among them proposes first.
    var staying: HostSet
    /// The view differs only in the gated mark of its proposer.
    var isOnlyGate = false
}

// Works out how the next view should differ from the adopted one (sections 4, 6 and 8).
extension Engine {
    /// Proposes a view if a change is needed and it is this host's turn.
    mutating func evaluate(now: MonotonicInstant, into orders: inout Orders) {
        guard lifecycle == .member else { return }
        guard canDecide(now: now) else {
            if !round.isLateWriteWaitOver { mark(.view3LateWriteWait) }
            if lease.ground == .allLost && !isStorageLive(at: now) { mark(.fault5Waits) }
            return
        }
        guard proposer.stage == .idle || proposer.stage == .flagging else { return }
        let verdict = judgePartition(now: now)
        guard let desire = desiredView(verdict, now: now) else {
            desiredSince = nil
            if proposer.stage == .idle { proposer.finish() }
            return
        }
        let since = desiredSince ?? now
        desiredSince = since
        var proposers = HostSet()
        for host in desire.staying where isStorageLive(host, at: now) { proposers.insert(host) }
        guard proposers.contains(own) else { return }
        // Only this host knows of its restart or its change of the configuration, so it waits for nobody.
        let isOwn =
            desire.view.configuration != adopted.configuration
            || (desire.view.restarting == own) != (adopted.restarting == own)
        let rank = isOwn ? 0 : proposers.rank(of: own)
        let turn = since + (desire.isOnlyGate ? markingTurn : timing.proposerStagger * rank)
        if now >= turn { propose(desire, now: now, into: &orders) }
    }

    /// The view that this host would propose now; used between the phases of a ballot.
    mutating func wantedView(now: MonotonicInstant) -> Desire? {
        switch lifecycle {
        case .joining, .disabled: formingView(now: now)
        case .member: desiredView(judgePartition(now: now), now: now)
        case .surveying, .numbering, .holding, .arming, .renouncing, .resuming, .departing, .gone, .unguarded,
            .fencing:
            nil
        }
    }

    /// Whether this host hears the incarnation of `host` that the adopted view names.
    func hearsMember(_ host: HostIndex, at now: MonotonicInstant) -> Bool {
        let record = peers[host.row]
        return record.isHeard(at: now, timing) && record.newest.number == adopted.entries[host].number
    }

    /// The next view with all needed changes; nil if there are none.
    private mutating func desiredView(_ verdict: PartitionVerdict, now: MonotonicInstant) -> Desire? {
        let showsDeaths = !holdsDeathsBack(at: now)
        var view = nextView(showsDeaths: showsDeaths)
        var change = ViewChange()
        if adopted.state != .disabled {
            for host in members where host != own { considerRemoval(host, now: now, &change) }
            switch verdict {
            case .keep(let kept) where !kept.contains(own):
                mark(.fault2OtherSide)
            case .keep(let kept):
                for host in members.subtracting(kept).subtracting(change.out).subtracting(spared)
                where !isAwayForRestart(host, at: now) && !isAwaitedBack(host, at: now) {
                    change.remove(host, .partitioned)
                }
            case .nothing, .hold:
                break
            }
        }
        let staying = members.subtracting(change.out)
        apply(change, to: &view, showsDeaths: showsDeaths)
        let isReconfigured = changeConfiguration(&view)
        let joined = isReconfigured ? HostSet() : admit(into: &view, staying: staying, now: now)
        let stateChanged = chooseState(&view, now: now)
        let masterMoved = settings.hasMasterLock ? passLock(&view) : chooseMaster(&view, now: now)
        let levelRaised = raiseLevel(&view, now: now)
        let isMarked = markUnguarded(in: &view, admits: !joined.isEmpty, now: now)
        let isAnother =
            markRestart(in: &view) || isReconfigured || stateChanged || masterMoved || levelRaised || isMarked
            || publishesDeath(view)
        let isNeeded = !change.out.isEmpty || !joined.isEmpty || isAnother
        guard markGate(in: &view) || isNeeded else { return nil }
        let about = change.out.first ?? joined.first
        return Desire(
            view: view,
            host: about,
            reason: about.flatMap { change.out.contains($0) ? change.reasons[$0] : nil },
            staying: staying,
            isOnlyGate: !isNeeded
        )
    }

    /// The base of the next view, without the removed hosts that are certified dead.
    func nextView(showsDeaths: Bool = true) -> View {
        var view = known
        view.epoch = known.epoch.next
        for host in others where view.entries[host].standing == .removed && showsDeaths {
            if peers[host.row].isCertified(view.entries[host].number) || mutation.removedForgotten {
                view.entries[host].standing = .absent
            }
        }
        return view
    }

    private mutating func considerRemoval(
        _ host: HostIndex,
        now: MonotonicInstant,
        _ change: inout ViewChange
    ) {
        let record = peers[host.row]
        let number = adopted.entries[host].number
        let isFresh = isStorageLive(host, at: now) && record.slot.incarnation.number == number
        if record.isCertified(number) || CertificateRule.immediate(record, number: number, mutation) != nil {
            let saysLeft = record.slot.phase == .left || record.heartbeatPhase == .left
            change.remove(host, record.tombstone.number == number && saysLeft ? .left : .knownDead)
        } else if isFresh && record.slot.phase == .leaving && !record.slot.hasGuests {
            change.remove(host, .left)
        } else if isAskedOut(host, now: now) {
            change.remove(host, .askedOut)
        } else if isAwayForRestart(host, at: now) {
            mark(.restart2Kept)
        } else if isAwaitedBack(host, at: now) {
            if !isFresh { mark(.gate5Awaited) }
        } else if isSilent(host, number: number, now: now) {
            change.remove(host, .silent)
        } else if isIsolatedInVain(host, at: now) {
            mark(.gate5InVain)
            change.remove(host, .storageLost)
        } else if isInTheWayOfRestarts(host, at: now) {
            change.remove(host, .storageLost)
        } else if !isFresh && stillness(of: host, at: now) >= storageLossLimit && !spared.contains(host) {
            // Usually only the master proposes this. With a master lock any member does, because the lock's
            // holder may be the host without storage.
            if mastership.isActing || settings.hasMasterLock { change.remove(host, .storageLost) }
        }
    }

    /// How long a host may lack its heartbeats or its storage (the path-loss limit L); at least the grace
    /// period G.
    var channelLimit: TimeSpan { max(settings.channelLimit, timing.grace) }

    /// How long a member may lack the storage that this host has ([FAULT-4]).
    var storageLossLimit: TimeSpan {
        let isPair = configuredHosts.count == 2 && !mutation.pairWaitsForEver
        return min(settings.storageLossLimit, isPair ? channelLimit : .forever)
    }

    /// Whether nobody hears or vouches for `host`, and its slot has stopped changing ([FAULT-1]).
    ///
    /// The slot must be unchanged for the host's grace period G: less after a notice, and possibly more if
    /// the host is gated.
    private mutating func isSilent(_ host: HostIndex, number: IncarnationNumber, now: MonotonicInstant)
        -> Bool
    {
        if mutation.holdStopsRemovals && partition.isHolding { return false }
        let isEarly = mutation.removedWithinLease
        var limit = isEarly ? timing.networkTimeout : peers[host.row].removalWait(at: now, timing)
        if adopted.entries[host].isGated, !peers[host.row].gaveNotice {
            limit = max(limit, timing.gatedRemovalWait)
        }
        guard stillness(of: host, at: now) >= limit || wasLostInOutage(host, now: now) else { return false }
        guard now - max(startedAt, firstAdoptedAt) >= timing.networkTimeout else { return false }
        if peers[host.row].newest.number == number, now - peers[host.row].heardAt < limit { return false }
        if isEarly { return true }
        for other in members where other != own && other != host && isStorageLive(other, at: now) {
            let row = other.row
            if peers[row].slot.hears[host] == number || peers[row].slot.vouches[host] == number {
                mark(.fault1Kept)
                return false
            }
        }
        for other in members.without(own).without(host)
        where peers[other.row].slot.vouches[host] == number {
            mark(.fault1StaleVouch)
            if mutation.staleVouchCounts { return false }
        }
        return true
    }

    /// Whether `host` went unheard while this host lived without storage, and has not written since.
    ///
    /// Watching the slot of `host` for G would only delay the recovery. Had `host` kept its storage, it would
    /// have removed this host, or a peer would hear it.
    private func wasLostInOutage(_ host: HostIndex, now: MonotonicInstant) -> Bool {
        round.outageEndedAt != .distantPast && peers[host.row].freshAt <= round.outageEndedAt
            && now - peers[host.row].heardAt >= timing.grace && adopted.restarting != host
    }

    /// Whether a member of the same epoch carries the operator's request to fence `host` ([FAULT-6]).
    private func isAskedOut(_ host: HostIndex, now: MonotonicInstant) -> Bool {
        if requests.asksOut.contains(host) { return true }
        for other in members where other != own && isStorageLive(other, at: now) {
            let slot = peers[other.row].slot
            if slot.epoch == adopted.epoch && slot.requests.asksOut.contains(host) { return true }
        }
        return false
    }

    private func apply(_ change: ViewChange, to view: inout View, showsDeaths: Bool) {
        for host in change.out {
            let record = peers[host.row]
            let number = view.entries[host].number
            let isGated = view.entries[host].isGated
            let isDead =
                record.isCertified(number) || CertificateRule.immediate(record, number: number) != nil
            view.entries[host] = ViewEntry(
                number: number,
                standing: isDead && (showsDeaths || change.reasons[host] == .left) ? .absent : .removed,
                reason: change.reasons[host],
                removedIn: view.epoch
            )
            view.entries[host].isGated = isGated
        }
    }

    /// Admits each joining host that is connected with all storage-live members that stay ([JOIN-1]).
    private func admit(into view: inout View, staying: HostSet, now: MonotonicInstant) -> HostSet {
        var joined = HostSet()
        guard adopted.state == .active else { return joined }
        for host in others.subtracting(staying) where view.entries[host].standing == .absent {
            let slot = peers[host.row].slot
            let isSame = mutation.sameNumberAgain && slot.incarnation.number == view.entries[host].number
            guard slot.featureLevel >= view.featureLevel || view.featureLevel == 1 else { continue }
            guard isJoining(host, now: now), slot.incarnation.number > view.entries[host].number || isSame
            else { continue }
            guard isConnected(host, with: staying, now: now), isDeathShown(host, now: now) else { continue }
            view.entries[host] = ViewEntry(
                number: slot.incarnation.number,
                standing: .member,
                reason: nil,
                removedIn: view.entries[host].removedIn
            )
            joined.insert(host)
        }
        return joined
    }

    /// Whether `host` is joining, meets the conditions of `isPresent`, and has no earlier incarnation left.
    func isJoining(_ host: HostIndex, now: MonotonicInstant) -> Bool {
        let record = peers[host.row]
        return record.slot.phase == .joining && record.onlyIncarnation >= record.slot.incarnation.number
            && isPresent(host, now: now)
    }

    /// Whether `host`'s slot shows its newest incarnation, past its late-write wait, with times that this
    /// pool allows.
    func isPresent(_ host: HostIndex, now: MonotonicInstant) -> Bool {
        let record = peers[host.row]
        return record.verdict == .valid && record.slot.lateWriteWaitOver
            && record.slot.incarnation.number == record.newest.number && isStorageLive(host, at: now)
            && record.slot.certainlyDead <= settings.largestD
            && isConfigured(host, with: record.slot.configuration)
    }

    /// Whether `host` hears, and is heard by, every storage-live member that stays.
    private func isConnected(_ host: HostIndex, with staying: HostSet, now: MonotonicInstant) -> Bool {
        let slot = peers[host.row].slot
        for member in staying where isStorageLive(member, at: now) {
            if slot.hears[member] != adopted.entries[member].number { return false }
            let hears =
                member == own
                ? peers[host.row].isHeard(at: now, timing)
                : peers[member.row].slot.hears[host] == slot.incarnation.number
            if !hears { return false }
        }
        return true
    }

    /// Chooses the pool state and returns whether it changed ([JOIN-3], [LEAVE-2]).
    ///
    /// Enabling becomes active once every member shows the epoch. A request or a timeout disables the pool.
    private func chooseState(_ view: inout View, now: MonotonicInstant) -> Bool {
        let wantsDisable =
            requests.asksDisable
            || members.contains {
                $0 != own && isStorageLive($0, at: now) && peers[$0.row].slot.epoch == adopted.epoch
                    && peers[$0.row].slot.requests.asksDisable
            }
        switch adopted.state {
        case .disabled:
            return false
        case .active:
            guard wantsDisable else { return false }
            view.state = .disabled
            return true
        case .enabling:
            if wantsDisable || now - adoptedAt > settings.enableTimeout {
                view.state = .disabled
                return true
            }
            guard phase == .member else { return false }
            for host in members where host != own && peers[host.row].shownEpoch < adopted.epoch {
                return false
            }
            for host in members where host != own && !peers[host.row].hasAdopted(adopted, host) {
                return false
            }
            // Do not become active while a removed host may run VMs without a watchdog. In an active pool,
            // silence has to prove any host dead, even if its slot is lost later.
            for host in view.removed where mayRunGuestsUnarmed(host, view.entries[host].number) {
                return false
            }
            view.state = .active
            return true
        }
    }

    /// Chooses the master and returns whether it changed ([VIEW-6]).
    ///
    /// The master stays while it is a storage-live member. Otherwise the eligible host with the highest
    /// weight wins, then the one with the lowest row.
    private func chooseMaster(_ view: inout View, now: MonotonicInstant) -> Bool {
        let wanted = requestedMaster(view.members, now: now)
        if let master = view.master, view.entries[master].standing == .member,
            wanted == nil || wanted == master
        {
            let isPresent =
                master == own ? isStorageLive(at: now) : stillness(of: master, at: now) < masterTimeout
            if isPresent && !isUnguarded(master) { return false }
        }
        let former = view.master
        view.master = wanted ?? electMaster(view.members, now: now)
        return view.master != former
    }

    /// Whether `host` may be master; a host that is leaving or unguarded may not.
    func mayLead(_ host: HostIndex) -> Bool {
        !isUnguarded(host) && !(host == own ? isLeaving : peers[host.row].slot.phase == .leaving)
    }

    private func isUnguarded(_ host: HostIndex) -> Bool {
        host == own ? fence.isUnguarding : peers[host.row].slot.phase == .unguarded
    }

    /// How long a master keeps its role without storage; a brief path failure does not need a new master.
    private var masterTimeout: TimeSpan {
        max(timing.storageTimeout + timing.roundInterval, timing.networkTimeout)
    }

    func requestedMaster(_ candidates: @autoclosure () -> HostSet, now: MonotonicInstant) -> HostIndex? {
        var wanted = requests.asksMaster
        for other in members where other != own && isStorageLive(other, at: now) {
            let slot = peers[other.row].slot
            if slot.epoch == adopted.epoch, let asked = slot.requests.asksMaster { wanted = asked }
        }
        guard let wanted, candidates().contains(wanted), isStorageLive(wanted, at: now), mayLead(wanted)
        else {
            return nil
        }
        return wanted
    }

    private func electMaster(_ candidates: HostSet, now: MonotonicInstant) -> HostIndex? {
        var best: HostIndex?
        var bestKey = (settled: -1, weight: -1)
        for host in candidates where isStorageLive(host, at: now) {
            guard mayLead(host) else { continue }
            let since = host == own ? round.goodSince : peers[host.row].freshSince
            let weight = host == own ? settings.weight : peers[host.row].slot.weight
            let key = (settled: now - since >= timing.masterSettleTime ? 1 : 0, weight: Int(weight))
            if key > bestKey { (best, bestKey) = (host, key) }
        }
        return best ?? (candidates.contains(own) ? own : candidates.first)
    }
}

extension PeerRecord {
    /// Whether the slot or heartbeat of `host` says that it is a member under `view`.
    func hasAdopted(_ view: View, _ host: HostIndex) -> Bool {
        guard newest.number == view.entries[host].number else { return false }
        let bySlot =
            slot.incarnation.number == newest.number && slot.phase == .member && slot.epoch >= view.epoch
        return bySlot || (heartbeatPhase == .member && heartbeatEpoch >= view.epoch)
    }
}

/// Hosts that the next view leaves out.
struct ViewChange: BitwiseCopyable {
    private(set) var out = HostSet()
    private(set) var reasons = PerHost<RemovalReason>(repeating: .silent)

    mutating func remove(_ host: HostIndex, _ reason: RemovalReason) {
        out.insert(host)
        reasons[host] = reason
    }
}
