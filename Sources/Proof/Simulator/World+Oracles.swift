import LivesetEngine
import NodeRuntime
import PoolModel

/// Checks the promises of protocol.md, section 1, and their supporting invariants after each step.
extension World {
    // MARK: SAFE-1

    /// Checks the belief of `observer` that every incarnation of `host` up to `number` is dead.
    private func checkDead(
        _ host: HostIndex,
        upTo number: IncarnationNumber,
        says observer: SimulatedHost,
        _ why: String
    ) {
        guard number != .none, !oracle.claimedDead[host.row] else { return }
        if oracle.certifiedUpTo[host.row] < number { oracle.certifiedUpTo[host.row] = number }
        guard let alive = livingNumber(of: host, upTo: number) else { return }
        broken(
            "SAFE-1",
            "\(observer.index) \(why) \(host) number \(number), which runs as \(alive) and may run guests"
        )
    }

    func checkCertificate(_ certificate: DeathCertificate, of observer: SimulatedHost) {
        certificates.append(certificate)
        checkRead(behind: certificate, of: observer)
        if certificate.clause == .operatorConfirmed { oracle.claimedDead[certificate.host.row] = true }
        observer.certified.insert(certificate.host)
        checkDead(
            certificate.host,
            upTo: certificate.number,
            says: observer,
            "certified (\(certificate.clause)) dead"
        )
    }

    /// [SAFE-3], I4: all hosts adopt or record the same view for an epoch.
    func checkHistory(_ view: borrowing View, reported host: SimulatedHost) {
        let epoch = Int(view.epoch.rawValue)
        while oracle.views.count <= epoch { oracle.views.append(nil) }
        guard let known = oracle.views[epoch] else {
            oracle.views[epoch] = copy view
            return
        }
        if known != copy view { broken("SAFE-3", "\(host.index) has another view \(epoch) than others have") }
    }

    /// [SAFE-1] and [SAFE-3] for a view that `host` adopted.
    func checkAdoption(_ view: borrowing View, by host: SimulatedHost) {
        let epoch = view.epoch
        checkHistory(view, reported: host)
        if view.epoch > oracle.published {
            broken("I5", "\(host.index) adopted view \(epoch), which stands on no disk")
        }
        if let run = host.run, view.featureLevel > run.featureLevel, view.state != .disabled {
            broken("VIEW-7", "\(host.index) adopted view \(epoch), which asks for more than it can do")
        }
        if view.epoch < host.view.epoch { broken("SAFE-3", "\(host.index) went back to view \(epoch)") }
        for row in 0..<settings.hostCount {
            let entry = view.entries[HostIndex(row)]
            // An admitted number implies that all lower ones are dead. In an absent row, so is the number
            // itself.
            let dead =
                entry.standing == .absent
                ? entry.number : IncarnationNumber(max(entry.number.rawValue, 1) - 1)
            checkDead(HostIndex(row), upTo: dead, says: host, "adopted view \(epoch) that leaves out")
        }
    }

    // MARK: Leases

    func checkRenewal(_ host: SimulatedHost, until: MonotonicInstant) {
        guard let run = host.run, !run.isFencing else { return }
        if run.leaseEnd == nil { addToTrace(.firstLease, on: host) }
        if let end = run.openUntil.take(), until < end {
            broken("GATE-6", "the gate of \(host.index) may stay open until \(end), beyond its lease")
        }
        let now = host.now
        let grace = host.timing.grace
        if until > now + grace { broken("I7", "\(host.index) renewed its lease beyond now + G") }
        let isAlone = host.view.members == HostSet(host.index)
        let newest = max(host.lastGoodRound, host.evidence.newestPromise)
        checkNewestView(host, until: until)
        if !isAlone, until > newest + grace {
            broken("I7", "\(host.index) has a lease until \(until) and no proof newer than \(newest)")
        }
        if oracle.certifiedUpTo[host.index.row] >= host.number, host.number != .none, until > now,
            !oracle.claimedDead[host.index.row]
        {
            broken("I2", "\(host.index) number \(host.number) renews its lease and is certified dead")
        }
        if host.number != .none, oracle.guestsProvenStopped[host.index.row] == host.number {
            broken("SELF-FENCE", "\(host.index) renews its lease after it stopped its guests to fence itself")
        }
        if let file = host.file, file.boot == host.boot, file.number == host.number, file.mark == .spent {
            broken("INC-1", "\(host.index) renews a lease under \(host.number), which is spent")
        }
        if !host.watchdog.isArmed, host.view.state != .disabled {
            broken("SAFE-4", "\(host.index) renews its lease without an armed watchdog")
        }
        recordLeaseBehindGate(host)
        if host.view.state != .disabled { host.dangerous = host.number }
    }

    /// The engine has taken the result of a round, and its orders are still to come.
    func recordRoundTaken(_ host: SimulatedHost, _ result: RoundResult) {
        let good = result.slotWrite == .succeeded && result.slotsRead
        if settings.tracesChatter { addToTrace(.roundEnded(id: result.id, good: good), on: host) }
        if result.slotWrite == .succeeded, let slot = host.run?.shared.request.slot {
            host.acknowledged = AcknowledgedSlot(vouches: slot.vouches, ballotInstance: slot.ballotInstance)
        }
        guard good else { return }
        host.lastGoodRound = max(host.lastGoodRound, result.issuedAt)
        if host.isActing { checkMasters() }
    }

    /// I9: how far the watchdog reaches beyond the lease.
    func checkFeed(_ host: SimulatedHost) {
        if host.run?.fenceLink.phase == .isolated { return checkIsolatedFeed(host) }
        // A device that cannot be stopped is fed for ever, without a lease.
        guard let run = host.run, run.fenceLink.phase == .feeding else { return }
        guard let end = run.leaseSeen, run.lookedAt < end else {
            return broken("LEASE-3", "\(host.index) fed its watchdog without a lease that it had looked at")
        }
        let reach = host.clock.reading(at: host.watchdog.deadline) - end
        if reach > host.watchdog.timeout * 2 + .milliseconds(1) {
            broken("I9", "\(host.index) fed its watchdog \(reach) beyond its lease")
        }
    }

    /// Checks the conditions for opening the watchdog.
    ///
    /// [JOIN-1]: the incarnation file already says *held*. [LEASE-2]: opening feeds, so a boot that has held
    /// a lease needs a current one.
    func checkOpening(_ host: SimulatedHost) {
        let says = host.file
        let isHeld = says?.boot == host.boot && says?.number == host.number && says?.mark == .held
        if !isHeld, !host.isFileSpoilt {
            broken("JOIN-1", "\(host.index) opens the watchdog, and its file does not say held")
        }
        guard let number = host.dangerous, number == host.number else { return }
        guard host.view.members != HostSet(host.index) else { return }
        let now = host.now
        let proof = max(host.lastGoodRound, host.lastReceive)
        if now - proof > host.timing.grace {
            broken("LEASE-2", "\(host.index) opened the watchdog of a held number without a lease in hand")
        }
    }

    /// Checks that the reason for a disarm permit is true.
    func checkDisarm(_ host: SimulatedHost, _ permit: DisarmPermit) {
        host.run?.shared.permits += 1
        host.run?.openUntil = nil
        switch permit.ground {
        case .left:
            if host.guests != 0 { broken("LEAVE-1", "\(host.index) disarmed as left while guests run") }
        case .withdrawn:
            if host.guests != 0 { broken("LEAVE-5", "\(host.index) withdraws while guests run") }
            if host.file?.mark != .spent, host.file != nil, !host.isFileSpoilt {
                broken("LEAVE-5", "\(host.index) withdraws, and its file does not say spent")
            }
        case .poolDisabled:
            if host.view.state != .disabled {
                broken("LEAVE-2", "\(host.index) disarmed, but its view is not disabled")
            }
        case .neverAdopted:
            if host.dangerous == host.number, host.number != .none {
                broken("JOIN-1", "\(host.index) disarmed as never adopted, but it held a lease")
            }
        case .unguarded:
            break
        case .enablingExpired:
            if host.view.state != .enabling { broken("JOIN-3", "\(host.index) disarmed outside of enabling") }
        }
        // Without a lease no guest is started any more.
        if host.guests == 0 { host.dangerous = nil }
    }

    /// Checks that the engine permitted the disarm.
    func checkDisarmed(_ host: SimulatedHost, _ shared: RunSharedState) {
        shared.permits -= 1
        if shared.permits < 0 { broken("SAFE-4", "\(host.index) disarms its watchdog without a permit") }
    }

    // MARK: SAFE-2

    /// [VIEW-6]: a host acts under a view only if that view is in its own ballot block.
    func checkActing(_ host: SimulatedHost, _ epoch: Epoch) {
        if disk(of: host).newest[host.index.row].newest.decided.epoch < epoch {
            broken("VIEW-6", "\(host.index) acts in view \(epoch), which is not in its own ballot block")
        }
        checkMasters()
    }

    /// Whether the program of `host` would act as master now; a frozen one counts.
    func isActingMaster(_ host: SimulatedHost) -> Bool {
        guard host.isActing, let run = host.run, !run.isFencing else { return false }
        if host.evidence.actsInHand, run.isFrozen(.engine, at: time) { return true }
        return host.now < host.lastGoodRound + host.timing.grace
    }

    func checkMasters() {
        var first: SimulatedHost?
        for host in hosts + clones where isActingMaster(host) {
            if let first {
                let epochs = "views \(first.view.epoch) and \(host.view.epoch)"
                return broken("SAFE-2", "\(first.index) and \(host.index) both act as master (\(epochs))")
            }
            first = host
        }
    }

    // MARK: LIVE-2

    func countFence(_ host: SimulatedHost) {
        oracle.fencesCounted += 1
        guard let allowed = oracle.fencesAllowed, oracle.fencesCounted > allowed else { return }
        broken("LIVE-2", "\(host.index) is fence \(oracle.fencesCounted), and \(allowed) were allowed")
    }

    // MARK: Forgetting

    /// Clears the oracle state of a daemon run that has ended.
    func forgetRun(_ host: SimulatedHost) {
        host.isActing = false
        host.view = .zero
        host.certified = HostSet()
        host.phase = .empty
        host.number = .none
        host.waitsFor = nil
        host.isStorageLost = false
        host.acknowledged = AcknowledgedSlot()
        host.evidence = HostEvidence()
        host.lastSlotSequence = 0
        (host.lastGoodRound, host.lastReceive) = (.distantPast, .distantPast)
        oracle.guestsProvenStopped[host.index.row] = .none
    }

    /// Clears the oracle state of a boot that has ended.
    func forgetBoot(_ host: SimulatedHost) {
        host.dangerous = nil
        oracle.claimedDead[host.index.row] = false
    }
}
