import LivesetEngine
import PoolModel

// In one step, each host acts once at each `Moment`, unless a deviation prevents it.
extension Pool {
    /// Advances the pool by one step.
    ///
    /// `script` chooses the deviations and records the choices.
    func advance(_ script: inout Script) {
        self.script = script
        state.step += 1
        pass(to: Moment.dawn)
        landLateWrites()
        for row in state.hosts.indices { goOn(row) }
        strikePool()
        for row in state.hosts.indices { strikeHost(row) }
        for row in state.hosts.indices { applyConfiguration(row) }
        for row in state.hosts.indices
        where plansRestarts && state.hosts[row].thinks
            && runs[row]?.engine.status(now: now).mayRestart == true
        {
            endRun(row)
            startRun(row)
        }
        pass(to: Moment.post)
        deliver()
        pass(to: Moment.turn)
        for row in state.hosts.indices {
            look(row)
            guard state.hosts[row].thinks else { continue }
            step(row) { engine, now, orders in engine.tick(now: now, into: &orders) }
        }
        for number in 0..<Moment.roundsAStep { doRounds(number) }
        pass(to: Moment.dusk)
        for row in state.hosts.indices { look(row) }
        checkMasters()
        script = self.script
    }

    /// Time passes; watchdogs that were not fed reset their hosts.
    func pass(to moment: TimeSpan) {
        state.moment = moment
        for host in state.hosts {
            if let resetsAt = host.resetsAt, now >= resetsAt { reset(host.row.row, "its watchdog") }
        }
    }

    /// Resumes a stalled host or engine, which then finishes its pending action.
    private func goOn(_ row: Int) {
        if let end = state.hosts[row].engineStandsUntil, now >= end {
            state.hosts[row].engineStandsUntil = nil
        }
        guard let end = state.hosts[row].standsUntil, now >= end else { return }
        state.hosts[row].standsUntil = nil
        guard let checkedAt = state.hosts[row].checkedAt else { return }
        state.hosts[row].checkedAt = nil
        feed(row, leaseLeft: state.hosts[row].lease - checkedAt, stop: now - checkedAt)
    }

    private func deliver() {
        let due = state.mails.filter { isDue($0) }
        guard !due.isEmpty else { return }
        state.mails = state.mails.filter { !isDue($0) && state.hosts[$0.to.row].hasPower }
        for mail in due where state.hosts[mail.to.row].thinks {
            let heartbeat = mail.letter.heartbeat
            if pick([.heartbeatLost(heartbeat.sender, to: mail.to)]) != nil { continue }
            step(mail.to.row) { engine, now, orders in
                engine.heartbeatReceived(heartbeat, now: now, into: &orders)
            }
        }
    }

    /// Whether a heartbeat can be delivered now; it waits while the receiver's engine is stalled.
    private func isDue(_ mail: Mail) -> Bool { mail.arrivesAt <= now && state.hosts[mail.to.row].thinks }

    // MARK: engines

    /// What the shell reports back to an engine.
    enum Answer: BitwiseCopyable {
        case persisted(PersistedIncarnation, succeeded: Bool)
        case opened(WatchdogOutcome)
        case guestsStopped(proven: Bool)
        case guestsRun
    }

    /// One step of a host's engine, its orders, and the steps that follow from them.
    func step(_ row: Int, _ input: (inout Engine, MonotonicInstant, inout Orders) -> Void) {
        guard let run = runs[row] else { return }
        orders[row].removeAll()
        input(&run.engine, now, &orders[row])
        var answers = carryOut(row)
        while !answers.isEmpty, runs[row] === run {
            let answer = answers.removeFirst()
            orders[row].removeAll()
            apply(answer, &run.engine, &orders[row])
            answers += carryOut(row)
        }
    }

    private func apply(_ answer: Answer, _ engine: inout Engine, _ orders: inout Orders) {
        switch answer {
        case .persisted(let record, let succeeded):
            engine.incarnationPersisted(record, succeeded: succeeded, now: now, into: &orders)
        case .opened(let outcome):
            engine.watchdogOpened(outcome, now: now, into: &orders)
        case .guestsStopped(let proven):
            engine.guestsStopped(proven: proven, now: now, into: &orders)
        case .guestsRun:
            engine.guestsObserved(running: true, now: now, into: &orders)
        }
    }

    // MARK: fence loop and watchdog

    /// A turn of a host's fence loop.
    func look(_ row: Int) {
        let host = state.hosts[row]
        guard host.runs else { return }
        if let firesAt = host.firesAt {
            if now >= firesAt { fire(row) }
            return
        }
        guard host.isOpen, host.lease != .distantPast else { return }
        feed(row, leaseLeft: host.lease - now, stop: .zero)
    }

    /// Lets the fence loop act on a lease check that it made `stop` ago.
    private func feed(_ row: Int, leaseLeft: TimeSpan, stop: TimeSpan) {
        guard state.hosts[row].isOpen, state.hosts[row].firesAt == nil else { return }
        let permitLeft = max(state.hosts[row].permitUntil, now - stop) - (now - stop)
        let turn = fenceTurn(leaseLeft: max(leaseLeft, .zero), stop: stop, permitLeft: permitLeft)
        if hasGates, leaseLeft > .zero { setGate(row, until: state.hosts[row].lease) }
        if turn.feeds {
            state.hosts[row].resetsAt = resetIfFedNow(row)
            if now < state.hosts[row].gateUntil { checkFeed(row) }
        }
        if turn.latches { latch(row, firesAt: turn.feeds ? now : now + .seconds(1)) }
    }

    /// Stores an instant in a host's gate.
    func setGate(_ row: Int, until end: MonotonicInstant) {
        state.hosts[row].gateUntil = end
        checkDead(HostIndex(row), upTo: state.hosts[row].deadUpTo, says: HostIndex(row))
    }

    /// When the watchdog resets a host that feeds it now and never again.
    func resetIfFedNow(_ row: Int) -> MonotonicInstant {
        now + state.hosts[row].watchdog + PoolTimes.timing.resetDelay + watchdogLateness
    }

    /// The fence loop never feeds again.
    func latch(_ row: Int, firesAt: MonotonicInstant) {
        guard state.hosts[row].firesAt == nil else { return }
        report("\(HostIndex(row)) stops feeding its watchdog")
        state.hosts[row].firesAt = firesAt
        if pick([.resetFails(HostIndex(row))]) != nil { state.hosts[row].resetFails = true }
    }

    /// The host resets itself, if it can.
    func fire(_ row: Int) {
        if !state.hosts[row].resetFails { reset(row, "itself") }
    }

    private func reset(_ row: Int, _ by: String) {
        report("\(HostIndex(row)) is reset by \(by)")
        switchOff(row)
    }

    /// Nothing runs on the host any more; what was in flight may land.
    func switchOff(_ row: Int) {
        endRun(row)
        state.hosts[row].losePower()
        state.stopped.insert(HostIndex(row))
    }
}
