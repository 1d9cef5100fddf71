import LivesetEngine
import NodeRuntime
import PoolModel

/// Schedules the daemons' threads.
///
/// A thread takes a turn when it is woken or when the deadline from its last turn is due. A frozen thread
/// takes the turn when it thaws.
extension World {
    /// Runs the woken threads of `host` until none is left, or schedules them if waking takes time.
    func settle(_ host: SimulatedHost) {
        while violation == nil, let run = host.run {
            let woken = run.shared.woken.consumeAll()
            if woken.isEmpty { return }
            if settings.hosts.wakeTime.upperBound > .zero {
                runLater(woken, of: host)
            } else {
                runNow(woken, of: host)
            }
        }
    }

    /// Threads of `host` run, more urgent ones first.
    func runNow(_ threads: DaemonThreads, of host: SimulatedHost) {
        guard let run = host.run else { return }
        if threads.contains(.fence) { fenceTurn(host) }
        if threads.contains(.engine), host.run === run { engineTurn(host) }
        if threads.contains(.storage), host.run === run { storageIsWoken(host) }
        if threads.contains(.persister), host.run === run { persistNext(host, run) }
        if threads.contains(.guestStopper), host.run === run { stopGuests(host, run) }
        if threads.contains(.bridge), host.run === run { listen(run) }
    }

    private func runLater(_ threads: DaemonThreads, of host: SimulatedHost) {
        for thread in DaemonThreads.each where threads.contains(thread) {
            let wakeTime = settings.hosts.wakeTime
            let delay = random.span(wakeTime.lowerBound, wakeTime.upperBound)
            queue.schedule(
                .threadRuns,
                at: time + delay.nanoseconds,
                host: host.place,
                run: host.runNumber,
                item: Int(thread.rawValue)
            )
        }
    }

    // MARK: Engine loop

    func engineTurnIsDue(_ host: SimulatedHost, at instant: Int64) {
        guard let run = host.run, run.engine.dueAt == instant else { return }
        run.engine.dueAt = nil
        engineTurn(host)
    }

    /// Runs one turn of the engine loop, until it ends or a fault stops it.
    func engineTurn(_ host: SimulatedHost) {
        guard let run = host.run else { return }
        if run.engine.frozenUntil > time {
            run.engine.isDue = true
            return
        }
        let needsCare = !host.triggers.isEmpty || run.isStoppedAtOrder
        guard let next = needsCare ? carefulTurn(host, run) : run.engineLoop.turn() else { return }
        schedule(.engineTurn, &run.engine, at: next, of: host)
    }

    /// Runs a turn order by order, so that a fault can be injected before each.
    ///
    /// Returns nil if the turn was interrupted.
    private func carefulTurn(_ host: SimulatedHost, _ run: DaemonRun) -> MonotonicInstant? {
        run.shared.ordersAreLate = run.isStoppedAtOrder
        var mayStrike = !run.isStoppedAtOrder
        run.isStoppedAtOrder = false
        while violation == nil {
            if mayStrike, strikeOrder(host, run) {
                guard host.run === run else { return nil }
                if run.engine.frozenUntil > time {
                    run.isStoppedAtOrder = true
                    return nil
                }
            }
            mayStrike = true
            if let next = run.engineLoop.act() { return next }
            let isStepOver = run.engineLoop.withOrderAtHand { _, _ in false } ?? true
            if isStepOver { run.shared.ordersAreLate = false }
        }
        return nil
    }

    func thawEngine(_ host: SimulatedHost) {
        guard let run = host.run, run.engine.isDue || run.isStoppedAtOrder else { return }
        run.engine.isDue = false
        engineTurn(host)
    }

    // MARK: Fence loop

    func fenceTurnIsDue(_ host: SimulatedHost, at instant: Int64) {
        guard let run = host.run, run.fence.dueAt == instant else { return }
        run.fence.dueAt = nil
        fenceTurn(host)
    }

    /// Runs one turn of the fence loop; a fault may stop it between the lease check and the action.
    func fenceTurn(_ host: SimulatedHost) {
        guard let run = host.run else { return }
        if run.fence.frozenUntil > time {
            run.fence.isDue = true
            return
        }
        if !run.hasLooked {
            run.fenceLoop.look()
            (run.lookedAt, run.leaseSeen) = (host.now, run.leaseEnd)
            if !host.triggers.isEmpty, run.fenceLoop.isAboutToFeed, strike(host, before: .feed) {
                guard host.run === run else { return }
                if run.fence.frozenUntil > time {
                    run.hasLooked = true
                    return
                }
            }
        }
        run.hasLooked = false
        let next = run.fenceLoop.act()
        recordLatch(host, run)
        if run.shared.hasFired { return reset(host, .sysrq) }
        schedule(.fenceTurn, &run.fence, at: next, of: host)
    }

    func thawFence(_ host: SimulatedHost) {
        guard let run = host.run, run.fence.isDue || run.hasLooked else { return }
        run.fence.isDue = false
        fenceTurn(host)
    }

    /// Records a self-fence that the fence loop started by itself.
    private func recordLatch(_ host: SimulatedHost, _ run: DaemonRun) {
        guard let reason = run.fenceLink.fenceReason else {
            run.notedFence = nil
            return
        }
        guard run.notedFence == nil else { return }
        run.notedFence = reason
        if reason == .leaseExpired {
            passed.insert(.fenceLeaseSeen)
            addToTrace(.leaseRanOut, on: host)
        }
        if reason == .stalledFeed {
            passed.insert(.fenceStalledFeed)
            addToTrace(.selfFence(reason), on: host)
        }
    }

    // MARK: The queue

    /// The thread sleeps until `instant` of its host's clock at most.
    private func schedule(
        _ kind: SimulatedEventKind,
        _ thread: inout ThreadStanding,
        at instant: MonotonicInstant,
        of host: SimulatedHost
    ) {
        let due = max(time, host.clock.worldTime(of: instant))
        guard thread.dueAt != due else { return }
        thread.dueAt = due
        queue.schedule(kind, at: due, host: host.place, run: host.runNumber)
    }
}
