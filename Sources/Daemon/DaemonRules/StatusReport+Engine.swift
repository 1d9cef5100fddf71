import DaemonAPI
package import LivesetEngine
package import PoolModel

extension MonotonicInstant {
    /// The age of `instant` in milliseconds; nil for an instant that stands for never.
    package func milliseconds(since instant: MonotonicInstant?) -> Int? {
        guard let instant, instant > .distantPast + .seconds(1) else { return nil }
        return (self - instant).inMilliseconds
    }
}

extension StatusReport {
    /// Adds the time until a silent host is removed to each `restartAfterMilliseconds`.
    ///
    /// On a path that may repeat writes, the wait for a certificate counts from the removal ([DEAD-1]).
    package mutating func addRemovalWaits(_ timing: Timing) {
        for index in hosts.indices {
            let wait = hosts[index].isGated == true ? timing.gatedRemovalWait : timing.grace
            hosts[index].restartAfterMilliseconds += wait.inMilliseconds
        }
    }

    /// Fills in all that the engine knows; the daemon and the simulator share this.
    package mutating func fill(_ engine: EngineStatus, hosts rows: [String], now: MonotonicInstant) {
        let table = RowNames(rows)
        phase = PhaseWord(engine.phase)
        // A daemon that starts while high availability is off adopts no view.
        poolState = engine.joinObstacle == .poolDisabled ? .disabled : PoolStateWord(engine.view.state)
        epoch = engine.view.epoch.rawValue
        incarnation = IncarnationReport(engine.incarnation)
        members = table.names(engine.view.members)
        liveset = table.names(engine.liveset)
        master = engine.view.master.map { table.name($0) }
        isActingMaster = engine.isActingMaster
        // A sole member's lease needs no peer ([LEASE-A]). Do not report a loss while its storage works.
        let isAlone = engine.view.members.count == 1 && engine.isStorageLive
        let ground = isAlone && engine.leaseGround == .allLost ? LeaseGround.storage : engine.leaseGround
        lease.ground = LeaseGroundWord(ground)
        if engine.leaseUntil > .distantPast + .seconds(1) {
            lease.untilNanoseconds = engine.leaseUntil.nanoseconds
            lease.leftMilliseconds = (engine.leaseUntil - now).inMilliseconds
        }
        if ground == .majority {
            lease.partners = table.names(engine.partners)
            lease.majorityLeftMilliseconds = max(0, (engine.majorityLeaseEnd - now).inMilliseconds)
        }
        gate = GateReport(engine, now: now)
        netOK = engine.netOK
        hold = engine.hold
        hosts = rows.indices.filter { !rows[$0].isEmpty }.map {
            HostReport(HostIndex($0), engine, table, now: now)
        }
    }
}

extension GateReport {
    fileprivate init(_ engine: EngineStatus, now: MonotonicInstant) {
        self.init()
        isolatedMilliseconds = now.milliseconds(since: engine.isolatedSince.map { $0 - engine.timing.grace })
        isOpen = isolatedMilliseconds != nil && engine.peers[engine.own].mayWithdraw ? true : nil
        guard engine.cutOffAt != .distantPast else { return }
        lastIsolation = now.milliseconds(since: engine.returnedAt).map {
            Isolation(
                lengthMilliseconds: (engine.returnedAt - engine.cutOffAt).inMilliseconds,
                ageMilliseconds: $0
            )
        }
    }
}

extension HostReport {
    fileprivate init(_ host: HostIndex, _ engine: EngineStatus, _ table: RowNames, now: MonotonicInstant) {
        self.init()
        let row = engine.peers[host]
        let entry = engine.view.entries[host]
        name = table.name(host)
        index = host.row
        isOwn = host == engine.own
        standing = StandingWord(entry.standing)
        removedFor = entry.reason.map { RemovalWord($0) }
        removedIn = entry.reason == nil ? nil : entry.removedIn.rawValue
        isInLiveset = engine.liveset.contains(host)
        phase = PhaseWord(row.phase)
        incarnation = IncarnationReport(row.incarnation)
        epoch = row.epoch.rawValue
        heartbeatAgeMilliseconds = now.milliseconds(since: row.lastHeartbeat)
        slotAgeMilliseconds = now.milliseconds(since: isOwn ? engine.lastGoodRound : row.lastSlotChange)
        isHeard = row.isHeard
        isStorageLive = row.isStorageLive
        cannotPromise = row.cannotPromise ? true : nil
        isGated = entry.isGated && row.isGateInForce ? true : nil
        restartAfterMilliseconds = engine.timing.certainlyDead(isGated: isGated == true).inMilliseconds
        mayBeOff = row.mayBeOff && row.isStorageLive ? true : nil
        netOK = row.netOK
        hasGuests = row.hasGuests
        hears = table.names(row.hears)
        vouches = table.names(row.vouches)
        slotVerdict = SlotVerdictWord(row.slotVerdict)
        certificate = row.certificate.map {
            CertificateReport($0, name: table.name($0.host), by: table.name(engine.own))
        }
        majorityWaitMilliseconds = row.majorityWaitEnd.map { max(0, ($0 - now).inMilliseconds) }
        recentRemovals = Int(row.recentRemovals)
        selfFences = Int(row.selfFences)
        lastFence = row.lastFence.map { SelfFenceWord($0) }
        fenceReason = row.fenceReason.text
    }
}
