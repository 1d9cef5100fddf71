import LivesetEngine
import NodeRuntime
import PoolModel

/// Power, kernel and freezes of a host.
extension World {
    func givePower(_ host: SimulatedHost) {
        guard !host.hasPower else { return }
        host.hasPower = true
        scheduleBoot(host)
    }

    private func scheduleBoot(_ host: SimulatedHost) {
        let length = random.span(settings.hosts.bootTime.lowerBound, settings.hosts.bootTime.upperBound)
        queue.schedule(.boots, at: time + length.nanoseconds, host: host.place, run: host.runNumber)
    }

    func kernelIsUp(_ host: SimulatedHost) {
        guard host.hasPower, !host.isUp else { return }
        host.isUp = true
        host.boot = BootID(UInt128(random.next()) << 64 | UInt128(random.next() | 1))
        host.clock = ClockCourse(bootedAt: time, offset: 1_000_000 + Int64(random.below(10_000_000_000)))
        // Half of the boots were long ago.
        if settings.hosts.areCountersAged, random.oneIn(2) { host.clock.offset += World.longUptime }
        host.clock.partsPerMillion = settings.hosts.clocksDiffer ? Int64(random.below(1001)) - 500 : 0
        addToTrace(.booted, on: host)
        if settings.hosts.gated.contains(host.index) { host.gate = SimulatedGate(of: host, in: self) }
        if settings.storage.isBehindKernel { setPath(host, host.cable) }
        dropStaleLocks(of: host.index.row)
        daemonStarts(host)
        if hasManagers { host.hypervisor = SimulatedHypervisor(of: host, in: self) }
        startManager(host)
    }

    /// Discards the host's volatile state.
    private func goDark(_ host: SimulatedHost) {
        daemonEnds(host)
        host.runNumber &+= 1
        host.isUp = false
        leaveLocks(of: host)
        killGuests(host)
        endManager(host)
        (host.hypervisor, host.gate, host.asleepUntil) = (nil, nil, 0)
        host.watchdog = SimulatedWatchdog(epoch: host.watchdog.epoch &+ 1)
        host.descriptorKept = false
        forgetBoot(host)
    }

    func losePower(_ host: SimulatedHost) {
        if host.place < hosts.count { fencing.switchedOff[host.index.row] = nil }
        guard host.hasPower else { return }
        forecastDeath(of: host)
        addToTrace(.poweredOff, on: host)
        host.hasPower = false
        tearOperations(of: host)
        goDark(host)
    }

    func reset(_ host: SimulatedHost, _ cause: ResetCause) {
        guard host.isUp else { return }
        addToTrace(.reset(cause), on: host)
        resets[cause, default: 0] += 1
        if cause != .person {
            fencedPerHost[host.index.row] += 1
            countFence(host)
            if host.selfFencesInRow < .max { host.selfFencesInRow += 1 }
        }
        tearOperations(of: host)
        goDark(host)
        scheduleBoot(host)
    }

    // MARK: Freezes

    func standStill(_ host: SimulatedHost, for length: TimeSpan, _ threads: HostThreads) {
        guard let run = host.run else { return }
        host.evidence.actsInHand = isActingMaster(host)
        let end = time + length.nanoseconds
        if threads.contains(.engine) { run.engine.frozenUntil = max(run.engine.frozenUntil, end) }
        if threads.contains(.storage) { run.storage.frozenUntil = max(run.storage.frozenUntil, end) }
        if threads.contains(.fence) { run.fence.frozenUntil = max(run.fence.frozenUntil, end) }
        addToTrace(.frozen(threads, length), on: host)
        queue.schedule(.thaws, at: end, host: host.place, run: host.runNumber)
    }

    /// Suspends the whole host for `length`, including its watchdog and guests.
    func sleep(_ host: SimulatedHost, for length: TimeSpan, clockCounts: Bool) {
        guard host.isUp else { return }
        if host.watchdog.isArmed {
            host.watchdog.deadline += length.nanoseconds
            host.watchdog.firesAt += length.nanoseconds
        }
        host.asleepUntil = time + length.nanoseconds
        if !clockCounts { host.clock.stand(for: length.nanoseconds, at: time) }
        standStill(host, for: length, .all)
    }

    /// Ends a freeze and runs the runnable threads in random order.
    func thaw(_ host: SimulatedHost) {
        guard let run = host.run else { return }
        run.awaitsRival = false
        let engineFirst = random.oneIn(2)
        let engineWakes = wakes(&run.engine.frozenUntil)
        let storageWakes = wakes(&run.storage.frozenUntil)
        let fenceWakes = wakes(&run.fence.frozenUntil)
        addToTrace(.thawed, on: host)
        if engineWakes, engineFirst { thawEngine(host) }
        if fenceWakes, host.run === run { thawFence(host) }
        if storageWakes, host.run === run { thawStorage(host) }
        if engineWakes, !engineFirst, host.run === run { thawEngine(host) }
    }

    private func wakes(_ frozenUntil: inout Int64) -> Bool {
        guard frozenUntil != 0, frozenUntil <= time else { return false }
        frozenUntil = 0
        return true
    }

    /// Resumes the hosts that wait for a ballot record of `rival`, at a random time within one round.
    func wakeRivals(of rival: SimulatedHost) {
        for host in hosts where host.index != rival.index {
            guard let run = host.run, run.awaitsRival else { continue }
            run.awaitsRival = false
            let end = time + random.span(.zero, settings.storage.latency.upperBound * 6).nanoseconds
            run.engine.frozenUntil = end
            run.storage.frozenUntil = end
            run.fence.frozenUntil = end
            queue.schedule(.thaws, at: end, host: host.place, run: host.runNumber)
        }
    }

    // MARK: Interruptions

    /// Injects a fault if one is due before the engine loop's next order, and returns whether it did.
    func strikeOrder(_ host: SimulatedHost, _ run: DaemonRun) -> Bool {
        for index in host.triggers.indices {
            let isMeant = run.engineLoop.withOrderAtHand { order, orders in
                host.triggers[index].strikes(order, in: orders, of: host)
            }
            if isMeant ?? false, strikes(host, index) { return true }
        }
        return false
    }

    /// As `strikeOrder`, between the check of the lease and the feed, or between writes and read of a round.
    func strike(_ host: SimulatedHost, before moment: Interruption.Moment) -> Bool {
        for index in host.triggers.indices where host.triggers[index].moment == moment {
            if strikes(host, index) { return true }
        }
        return false
    }

    private func strikes(_ host: SimulatedHost, _ index: Int) -> Bool {
        if host.triggers[index].passing > 0 {
            host.triggers[index].passing -= 1
            return false
        }
        switch host.triggers.remove(at: index).act {
        case .freeze(let length): standStill(host, for: length, .all)
        case .awaitRival(let length):
            host.run?.awaitsRival = true
            standStill(host, for: length, .all)
        case .crashDaemon: crash(host)
        case .powerOff: losePower(host)
        case .stallStorage: setPath(host, .stalled)
        case .stallAfterSlot: host.stallsAfterSlot = true
        }
        return true
    }

    func crash(_ host: SimulatedHost) {
        guard host.daemonRuns else { return }
        addToTrace(.daemonCrashed, on: host)
        restart(host)
    }

    /// Restarts the daemon once its engine has prepared that ([RESTART-1]).
    func planRestart(_ host: SimulatedHost) {
        guard let run = host.run else { return restart(host) }
        guard !run.isRestartPlanned else { return }
        run.isRestartPlanned = true
        finishRestart(host, host.runNumber)
    }

    private func finishRestart(_ host: SimulatedHost, _ number: UInt32, isAsked: Bool = false) {
        guard host.runNumber == number, let run = host.run, run.isRestartPlanned else { return }
        let isAsked = isAsked || request(.restart(true), of: host) != nil
        guard host.run === run else { return }
        guard run.isFrozen(.engine, at: time) || !run.engineLoop.status().mayRestart else {
            return restart(host)
        }
        at(now + .milliseconds(50)) { [row = host.index.row] in
            $0.finishRestart($0.hosts[row], number, isAsked: isAsked)
        }
    }

    func restart(_ host: SimulatedHost) {
        guard host.daemonRuns else { return }
        let isPrepared = host.run?.isRestartPlanned == true && host.view.restarting == host.index
        daemonEnds(host)
        let manners =
            (isPrepared ? settings.hosts.plannedRestartTime : nil) ?? settings.hosts.daemonRestartTime
        let delay = random.span(manners.lowerBound, manners.upperBound)
        queue.schedule(.daemonStarts, at: time + delay.nanoseconds, host: host.place, run: host.runNumber)
    }
}
