public import PoolModel

// Announcements and status for the operator and the manager.
extension Engine {
    /// Announces what changed since the last step.
    mutating func reportChanges(now: MonotonicInstant, into orders: inout Orders) {
        if phase != reported.phase {
            orders.append(.announce(.phaseChanged(from: reported.phase, to: phase)))
            reported.phase = phase
        }
        reportStorage(now: now, into: &orders)
        if health.isPublishedOK != reported.netOK {
            reported.netOK = health.isPublishedOK
            orders.append(.announce(.netOKChanged(reported.netOK)))
        }
        if partition.isHolding != reported.hold {
            reported.hold = partition.isHolding
            orders.append(.announce(.holdChanged(reported.hold)))
        }
        // While this host's rounds are fresh, report the storage as the lease's ground. The newest proof can
        // be the all-lost echo of a single peer that has lost its storage.
        let hasStorage = members.count > 1 && now - round.lastGood <= timing.freshRoundAge
        let ground = lease.ground == .allLost && hasStorage ? .storage : lease.ground
        if lifecycle == .member && ground != reported.ground {
            reported.ground = ground
            switch ground {
            case .vouched: orders.append(.announce(.livingOnVouches))
            case .allLost: orders.append(.announce(.livingOnAllLost))
            case .majority:
                let outlook = majorityOutlook(at: now)
                orders.append(.announce(.livingOnMajority(outlook.partners, until: outlook.end)))
            case .storage, .none: break
            }
        }
        reportOtherIncarnation(now: now, into: &orders)
        reportObstacle(now: now, into: &orders)
    }

    private mutating func reportStorage(now: MonotonicInstant, into orders: inout Orders) {
        // A host that runs no rounds has not lost the statefile.
        guard lifecycle.doesRounds else { return }
        let isLive = isStorageLive(at: now)
        if isLive != reported.storageLive {
            reported.storageLive = isLive
            if !isLive { orders.append(.announce(.storageLost(lastGoodRound: round.lastGood))) }
            if isLive && reported.hadStorage { orders.append(.announce(.storageBack)) }
            reported.hadStorage = true
        }
        let isMismatched = round.mismatchSince.map { now - $0 > timing.storageTimeout } ?? false
        if isMismatched && !reported.mismatch { orders.append(.announce(.readBackMismatch(.notKept))) }
        reported.mismatch = isMismatched
        let elsewhere = elsewhere(at: now)
        if !elsewhere.isSubset(of: reported.elsewhere) {
            orders.append(.announce(.readBackMismatch(.divided(elsewhere))))
        }
        reported.elsewhere = elsewhere
    }

    private mutating func reportOtherIncarnation(now: MonotonicInstant, into orders: inout Orders) {
        guard let other = livingTwin(at: now), other.incarnation.nonce != reported.otherIncarnation else {
            return
        }
        reported.otherIncarnation = other.incarnation.nonce
        orders.append(.announce(.otherIncarnation(other)))
    }

    private mutating func reportObstacle(now: MonotonicInstant, into orders: inout Orders) {
        // The first rounds of a run are too early to show an obstacle.
        guard now - startedAt > timing.storageTimeout else { return }
        let current = joinObstacle(now: now)
        guard
            current?.obstacle != reported.obstacle || (current?.hosts ?? HostSet()) != reported.obstacleHosts
        else {
            return
        }
        reported.obstacle = current?.obstacle
        reported.obstacleHosts = current?.hosts ?? HostSet()
        guard let current else { return }
        markObstacle(current.obstacle)
        orders.append(.announce(.waitingToJoin(current.obstacle, current.hosts)))
    }

    /// What keeps this host from being a member; nil when it is one, or is done.
    func joinObstacle(now: MonotonicInstant) -> (obstacle: JoinObstacle, hosts: HostSet)? {
        switch lifecycle {
        case .member, .departing, .gone, .unguarded, .fencing:
            return nil
        case .disabled:
            return leftBehindObstacle(now: now)
        case .surveying where round.hasSurveyed:
            if watch.waitsForGuests { return (.guestsFromBefore, HostSet()) }
            return (livingTwin(at: now) == nil ? .earlierIncarnation : .otherIncarnation, HostSet())
        case .resuming where !speaks(known):
            return (.olderVersion, HostSet())
        case .surveying, .numbering, .resuming:
            return isStorageLive(at: now) || round.hasSurveyed ? nil : (.noStatefile, HostSet())
        case .holding, .arming, .renouncing:
            return now < nextArmingAt ? (.watchdog, HostSet()) : nil
        case .joining:
            if !isStorageLive(at: now) {
                // The statefile was just read, and the first write may still be in flight.
                if now - watch.endedAt < timing.ioDeadline { return nil }
                return (.noStatefile, round.isDivided ? elsewhere(at: now) : HostSet())
            }
            if isQuarantined { return (.quarantined, HostSet()) }
            if !round.isLateWriteWaitOver { return (.lateWriteWait, HostSet()) }
            if now < nextArmingAt { return (.watchdog, HostSet()) }
            if !speaks(known) && !liveMembers(now: now).isEmpty { return (.olderVersion, HostSet()) }
            if let unheard = unheardMembers(now: now) { return (.notHeard, unheard) }
            // Live members are about to admit this host, so it does not have to form a pool.
            if isPlaceProved, known.state == .active, !liveMembers(now: now).isEmpty { return nil }
            return formObstacle(now: now)
        }
    }

    /// The join obstacle of a host that is disarmed because the pool is disabled or left it behind.
    private func leftBehindObstacle(now: MonotonicInstant) -> (obstacle: JoinObstacle, hosts: HostSet)? {
        guard hasGuestsOfItsNumber else { return (.poolDisabled, HostSet()) }
        guard isWaitingToComeBack else { return (.guestsFromBefore, HostSet()) }
        // The other hosts are being enabled, so only this host's watchdog is missing.
        if known.state == .enabling && !liveMembers(now: now).isEmpty { return (.watchdog, HostSet()) }
        return formObstacle(now: now)
    }

    /// The live members of the newest view that this host does not hear or that do not hear it; nil if none.
    private func unheardMembers(now: MonotonicInstant) -> HostSet? {
        var unheard = HostSet()
        for host in liveMembers(now: now) {
            let isHeard = peers[host.row].isHeard(at: now, timing)
            if !isHeard || peers[host.row].slot.hears[own] != incarnation.number { unheard.insert(host) }
        }
        return unheard.isEmpty ? nil : unheard
    }

    func liveMembers(now: MonotonicInstant) -> HostSet {
        var live = HostSet()
        for host in known.members where host != own && isStorageLive(host, at: now) {
            let phase = peers[host.row].slot.phase
            if phase == .member || phase == .leaving { live.insert(host) }
        }
        return live
    }

    /// The engine's status at `now`.
    public func status(now: MonotonicInstant) -> EngineStatus {
        let obstacle = joinObstacle(now: now)
        let outlook = majorityOutlook(at: now)
        var peerStatus = PerHost<PeerStatus>(repeating: PeerStatus())
        for host in others { peerStatus[host] = status(of: host, now: now) }
        peerStatus[own] = ownRow(now: now)
        var watchdogTimeout: TimeSpan?
        switch watchdog {
        case .open(let readBack): watchdogTimeout = readBack
        case .closed, .opening: watchdogTimeout = nil
        }
        return EngineStatus(
            own: own,
            incarnation: incarnation,
            phase: phase,
            view: adopted,
            newestConfiguration: known.configuration,
            newestEpoch: known.epoch,
            newestState: known.state,
            unproved: unproved,
            liveset: members.union(uncertified),
            leaseUntil: lease.until,
            leaseGround: lease.until > now ? lease.ground : .none,
            partners: outlook.partners,
            majorityLeaseEnd: outlook.end,
            isActingMaster: mastership.isActing,
            isStorageLive: isStorageLive(at: now),
            isUnguardedWritten: fence.isUnguardedWritten,
            elsewhere: elsewhere(at: now),
            lastGoodRound: round.lastGood == .distantPast ? nil : round.lastGood,
            netOK: health.isPublishedOK,
            hold: partition.isHolding,
            watchdog: watchdogTimeout,
            mayRestart: mayRestart(at: now),
            mayBeGated: mayBeGated,
            isolatedSince: lifecycle == .member ? gate.isolatedSince : nil,
            cutOffAt: gate.cutOffAt,
            returnedAt: gate.returnedAt,
            storageLossLimit: storageLossLimit,
            spared: spared,
            joinObstacle: obstacle?.obstacle,
            joinObstacleHosts: obstacle?.hosts ?? HostSet(),
            otherIncarnation: livingTwin(at: now),
            peers: peerStatus,
            timing: timing,
            reached: reached,
            takenAt: now
        )
    }

    private func ownRow(now: MonotonicInstant) -> PeerStatus {
        var row = PeerStatus()
        row.incarnation = incarnation
        row.phase = phase
        row.epoch = shownEpoch
        row.isHeard = true
        row.isStorageLive = isStorageLive(at: now)
        row.netOK = health.isPublishedOK
        row.hasGuests = hasGuests
        row.mayWithdraw = mayWithdraw
        row.isGateInForce = gate.proof == .holds
        row.cannotPromise =
            lifecycle == .member && !round.hadGoodAfterLateWriteWait && now - startedAt > timing.grace
        for host in others where peers[host.row].isHeard(at: now, timing) { row.hears.insert(host) }
        for host in others where round.acknowledgedVouches[host] != .none { row.vouches.insert(host) }
        row.slotVerdict = .valid
        row.recentRemovals = start.recentRemovals
        row.selfFences = start.selfFences
        row.lastFence = lastFence
        row.fenceReason = fenceReason
        row.origin = settings.origin
        (row.featureLevel, row.release) = (settings.featureLevel, settings.release)
        (row.configuration, row.hasSettled) = (configuration, lifecycle == .member && hasSettled(own))
        return row
    }

    /// Whether the last write of `host` is too new to be that of a host which died at its last heartbeat.
    ///
    /// After a gap in this host's rounds, an old write looks new.
    private func hasWrittenUnheard(_ host: HostIndex) -> Bool {
        let record = peers[host.row]
        let silentSince = max(record.heardAt + timing.heartbeatInterval, round.gapEndedAt)
        return record.freshAt > silentSince + timing.storageTimeout
    }

    private func status(of host: HostIndex, now: MonotonicInstant) -> PeerStatus {
        let record = peers[host.row]
        var row = PeerStatus()
        row.incarnation = record.newest
        row.phase = record.isHeard(at: now, timing) ? record.heartbeatPhase : record.slot.phase
        row.epoch = record.shownEpoch
        row.lastHeartbeat = record.heardAt == .distantPast ? nil : record.heardAt
        row.lastSlotChange = record.freshAt == .distantPast ? nil : record.freshAt
        row.isHeard = record.isHeard(at: now, timing)
        row.isStorageLive = isStorageLive(host, at: now)
        row.netOK = record.slot.netOK
        row.hasGuests = record.slot.hasGuests
        row.wasUnguarded = record.unguarded != .none && record.unguarded >= record.newest.number
        // The slot may be older than the emergency disable, or unreadable.
        if row.wasUnguarded, !row.isHeard, !row.phase.isTombstone { row.phase = .unguarded }
        for other in HostSet(first: settings.hostCount) {
            if other != host, record.slot.hears[other] != .none { row.hears.insert(other) }
            if other != host, record.slot.vouches[other] != .none { row.vouches.insert(other) }
        }
        (row.gaveNotice, row.hasNoLinks) = (record.gaveNotice, record.slot.hears[host] != .none)
        row.mayWithdraw = record.slot.vouches[host] != .none
        row.isGateInForce = record.slot.isGateInForce
        row.mayBeOff = !row.isHeard && !hasWrittenUnheard(host)
        row.cannotPromise =
            record.slot.phase == .member && !record.slot.lateWriteWaitOver
            && record.freshAt - record.runSeenAt > timing.grace
        row.slotVerdict = record.verdict
        row.certificate = record.certificate
        if !row.isHeard && !row.isStorageLive { row.majorityWaitEnd = endOfMajorityWait(for: host, now: now) }
        row.recentRemovals = record.slot.recentRemovals
        row.selfFences = record.slot.selfFences
        row.lastFence = record.slot.lastFence
        row.fenceReason = record.slot.fenceReason
        row.origin = record.slot.origin
        (row.featureLevel, row.release) = (record.featureLevel, record.slot.release)
        (row.configuration, row.hasSettled) = (record.slot.configuration, hasSettled(host))
        return row
    }
}
