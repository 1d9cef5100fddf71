import LivesetEngine
import PoolModel

// Executes an engine's orders in sequence.
extension Pool {
    /// Executes the orders of the engine's last step and returns the shell's answers.
    func carryOut(_ row: Int) -> [Answer] {
        var answers: [Answer] = []
        for index in orders[row].list.indices where state.hosts[row].hasPower {
            switch orders[row].list[index] {
            case .renewLease(let end): if renewLease(row, until: end) { answers.append(.guestsRun) }
            case .permitIsolation(let end): state.hosts[row].permitUntil = end
            case .keepGateOpen(let end): keepGateOpen(row, until: end)
            case .broadcastHeartbeat: broadcast(row)
            case .startRound:
                let order = RoundOrder(orders[row].round, issuedAt: now)
                state.hosts[row].round = RoundUnderWay(order: order)
            case .persist(let record): answers.append(persist(row, record))
            case .openWatchdog(let timeout): answers.append(.opened(openWatchdog(row, timeout)))
            case .disarm(let permit): disarm(row, permit)
            case .selfFence(let reason):
                report("\(HostIndex(row)) fences itself (\(reason))")
                latch(row, firesAt: now + .seconds(1))
                let isProven = !state.hosts[row].resetFails
                if isProven { (state.hosts[row].hasGuests, state.hosts[row].dangerous) = (false, nil) }
                answers.append(.guestsStopped(proven: isProven))
            case .fire: fire(row)
            case .announce(let announcement): hear(announcement, from: row)
            }
        }
        return answers
    }

    /// Renews the lease; returns true when the first VM may start.
    private func renewLease(_ row: Int, until end: MonotonicInstant) -> Bool {
        guard state.hosts[row].firesAt == nil else { return false }
        checkRenewal(row, until: end)
        state.hosts[row].lease = end
        state.hosts[row].dangerous = state.hosts[row].number
        guard !state.hosts[row].hasGuests, !state.hosts[row].isIdle else { return false }
        state.hosts[row].hasGuests = true
        return true
    }

    /// Keeps the gate open without a lease.
    ///
    /// No VM starts without a lease, so a host without VMs is no danger until its next lease.
    private func keepGateOpen(_ row: Int, until end: MonotonicInstant) {
        guard state.hosts[row].firesAt == nil else { return }
        state.hosts[row].lease = end
        if !state.hosts[row].hasGuests { state.hosts[row].dangerous = nil }
    }

    private func broadcast(_ row: Int) {
        let heartbeat = orders[row].heartbeat
        state.hosts[row].number = heartbeat.incarnation.number
        checkHeartbeat(row, heartbeat)
        let letter = Mail.Letter(heartbeat)
        let from = HostIndex(row)
        for to in state.hosts.indices where to != row && !state.isCut(from, HostIndex(to)) {
            guard state.hosts[to].hasPower else { continue }
            let isSlow = state.slowLinks & ExploredPoolState.link(from, HostIndex(to)) != 0
            let post = PoolTimes.instant(step: state.step + 1, Moment.post)
            let mail = Mail(letter: letter, to: HostIndex(to), arrivesAt: isSlow ? post + Pool.late : post)
            state.mails.append(mail)
        }
    }

    private func persist(_ row: Int, _ record: PersistedIncarnation) -> Answer {
        if pick([.fileFails(HostIndex(row))]) != nil { return .persisted(record, succeeded: false) }
        state.hosts[row].file = record
        return .persisted(record, succeeded: true)
    }

    private func openWatchdog(_ row: Int, _ timeout: TimeSpan) -> WatchdogOutcome {
        guard state.hosts[row].firesAt == nil, pick([.watchdogFails(HostIndex(row))]) == nil else {
            return .failed
        }
        checkOpening(row)
        state.hosts[row].isOpen = true
        state.hosts[row].watchdog = timeout
        state.hosts[row].resetsAt = resetIfFedNow(row)
        return .opened(readBack: timeout)
    }

    private func disarm(_ row: Int, _ permit: DisarmPermit) {
        report("\(HostIndex(row)) disarms its watchdog (\(permit.ground))")
        checkDisarm(row, permit)
        (state.hosts[row].isOpen, state.hosts[row].resetsAt) = (false, nil)
        (state.hosts[row].lease, state.hosts[row].firesAt) = (.distantPast, nil)
        if hasGates { setGate(row, until: .distantFuture) }
    }

    private func hear(_ announcement: Announcement, from row: Int) {
        let host = HostIndex(row)
        switch announcement {
        case .started(let number, _):
            state.hosts[row].number = number
        case .viewAdopted(let view):
            report("\(host) adopts view \(view.epoch): members \(view.members), removed \(view.removed)")
            checkAdoption(view, by: row)
        case .certified(let certificate):
            report("\(host) certifies \(certificate.host) dead (\(certificate.clause))")
            checkDead(certificate.host, upTo: certificate.number, says: host)
        case .mastershipChanged(let acting, let epoch):
            report("\(host) \(acting ? "acts" : "no longer acts") as master of view \(epoch)")
            state.hosts[row].isActing = acting
            if acting { checkActing(row, epoch) }
        case .isolated: report("\(host) waits behind its gate")
        case .isolationEnded: report("\(host) has a lease again")
        case .livingOnVouches: report("\(host) lives on vouches")
        case .livingOnAllLost: report("\(host) lives on all-lost echoes")
        case .livingOnMajority: report("\(host) lives in a majority")
        case .phaseChanged, .proposing, .ballotLost, .peerUnheard, .peerHeard, .peerSlotStale,
            .peerSlotFresh, .storageLost, .storageBack, .holdChanged, .netOKChanged, .waitingToJoin,
            .selfFence, .readBackMismatch, .watchdogRefused, .otherIncarnation, .formerEndForgiven,
            .quarantineGaveWay,
            .withdrawing:
            break
        }
    }
}
