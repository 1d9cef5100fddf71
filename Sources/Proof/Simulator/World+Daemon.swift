import DaemonRules
import LivesetEngine
import NodeRuntime
import PoolModel

/// The lifecycle of a host's daemon, and its helper threads.
extension World {
    /// A new run of the daemon.
    func daemonStarts(_ host: SimulatedHost) {
        guard host.isUp, !host.daemonRuns, isInstalled(host) else { return }
        try? host.gate?.finishRemoval()
        guard host.changes?.begin() != false else {
            return queue.schedule(
                .daemonStarts,
                at: time + 1_000_000_000,
                host: host.place,
                run: host.runNumber
            )
        }
        host.runNumber &+= 1
        addToTrace(.daemonStarted, on: host)
        var start = EngineStart(boot: host.boot, nonce: RunNonce(random.next() | 1), persisted: host.file)
        start.selfFences = host.selfFencesInRow
        start.isPersistedReadable = !host.isFileSpoilt
        start.isPersistedHere = host.isFileOwn
        if host.isFileSpoilt { start.persisted = nil }
        let limit = settings.hosts.selfFenceLimit
        start.endedUncleanly = host.selfFencesInRow > 0
        if limit > 0, Int(host.selfFencesInRow) >= limit { start.quarantine = .bootLoop }
        if limit > 0, Int(host.selfFencesInRow) > limit { start.earlierQuarantine = .bootLoop }
        let isDisarmed = takesOverDisarmed(host)
        if host.descriptorKept, host.watchdog.isArmed, !isDisarmed {
            start.inheritedWatchdog = host.watchdog.timeout
        }
        host.descriptorKept = false
        let run = DaemonRun(of: host, in: self, start: start, hasDisarmedWatchdog: isDisarmed)
        host.run = run
        reportGuests(host)
        run.engineLoop.begin()
        run.shared.woken.insert([.engine, .fence])
        wakeChanges(host)
        host.gate?.sealedAt = .distantPast
        gateTurn(host)
    }

    /// Whether the watchdog is running only because it cannot be stopped (decision 0061).
    ///
    /// In that case systemd stores the descriptor under another name. If no process holds the device, the
    /// daemon opens it, unless this host is a member that could resume.
    private func takesOverDisarmed(_ host: SimulatedHost) -> Bool {
        guard host.watchdog.isArmed, host.hasNoWayOut else { return false }
        if host.descriptorKept { return host.wasDisarmed }
        // A missing file does not tell whether a member armed it in this boot ([INC-2]).
        guard let file = host.file else { return false }
        return file.boot != host.boot || file.mark != .held
    }

    /// Ends the daemon; the kernel, the guests and an armed watchdog keep running.
    func daemonEnds(_ host: SimulatedHost) {
        guard let run = host.run else { return }
        leaveOperationsBehind(host, run)
        settlePersists(host, run)
        keepReached(of: run)
        while let datagram = run.shared.nextDatagram() { datagrams.drop(datagram) }
        host.runNumber &+= 1
        host.descriptorKept = settings.hosts.keepsDescriptor && run.shared.isDeviceOpen
        host.wasDisarmed = run.fenceLink.phase == .unstoppable
        host.run = nil
        host.changes?.end()
        forgetRun(host)
    }

    // MARK: Bridge

    /// Drains the engine loop's announcements and answers.
    func listen(_ run: DaemonRun) {
        while run.engineLink.announcements.pop() != nil {}
        while let answer = run.engineLink.answers.pop() { run.lastAnswer = answer }
    }

    /// Reports to the engine whether guests run on the host.
    func reportGuests(_ host: SimulatedHost) {
        guard let run = host.run else { return }
        let (running, isEmpty) = guestsSeen(on: host)
        run.reportedGuests = (running, isEmpty)
        run.engineLink.post(.guestsObserved(running: running, isEmpty: isEmpty), by: .bridge)
    }

    /// Updates the carrier state that the daemon sees.
    func seeLinks(_ host: SimulatedHost) {
        guard let shared = host.run?.shared else { return }
        (shared.carriersUp, shared.areAllCarriersLost) = (host.linksUp, host.areAllLinksDown)
        shared.woken.insert(.engine)
    }

    // MARK: Persister

    /// Writes the next record to the incarnation file, one after the other.
    func persistNext(_ host: SimulatedHost, _ run: DaemonRun) {
        guard run.persisting == nil, let record = run.engineLink.recordsToPersist.pop() else { return }
        (run.persisting, host.hasHadNumber) = (record, true)
        let delay = random.span(settings.hosts.persistTime.lowerBound, settings.hosts.persistTime.upperBound)
        queue.schedule(
            .persistDone,
            at: time + delay.nanoseconds,
            host: host.place,
            run: host.runNumber
        )
    }

    func persistIsDone(_ host: SimulatedHost) {
        guard let run = host.run, let record = run.persisting else { return }
        let succeeded = !host.persistFails && !host.persistsFail
        host.persistFails = false
        addToTrace(.persisted(record, succeeded: succeeded), on: host)
        if succeeded {
            writeFile(of: host, record)
            return answerPersist(host, run, record, succeeded: true)
        }
        // The daemon delays the report, so that it does not retry a full disk in a tight loop.
        queue.schedule(
            .persistFailed,
            at: time + 1_000_000_000,
            host: host.place,
            run: host.runNumber
        )
    }

    func persistHasFailed(_ host: SimulatedHost) {
        guard let run = host.run, let record = run.persisting else { return }
        answerPersist(host, run, record, succeeded: false)
    }

    private func answerPersist(
        _ host: SimulatedHost,
        _ run: DaemonRun,
        _ record: PersistedIncarnation,
        succeeded: Bool
    ) {
        run.persisting = nil
        run.engineLink.post(.incarnationPersisted(record, succeeded: succeeded), by: .persister)
        persistNext(host, run)
    }

    /// Decides randomly whether a write interrupted by a crash or power loss reached the medium.
    private func settlePersists(_ host: SimulatedHost, _ run: DaemonRun) {
        guard let record = run.persisting, random.oneIn(2) else { return }
        writeFile(of: host, record)
    }

    private func writeFile(of host: SimulatedHost, _ record: PersistedIncarnation) {
        host.file = record
        (host.isFileSpoilt, host.isFileOwn) = (false, true)
        if record.mark == .spent { recordSpent(host, record.number) }
    }

    // MARK: Guest stopper

    /// A fence began: the guests are stopped, once.
    func stopGuests(_ host: SimulatedHost, _ run: DaemonRun) {
        guard run.fenceLink.isGuestStopOrdered, !run.isStoppingGuests else { return }
        run.isStoppingGuests = true
        let manners = settings.hosts.guestStopTime
        let delay = random.span(manners.lowerBound, manners.upperBound)
        queue.schedule(
            .guestsStopped,
            at: time + delay.nanoseconds,
            host: host.place,
            run: host.runNumber
        )
    }

    func guestsAreStopped(_ host: SimulatedHost) {
        let proven = host.provesGuestStop && provesWritesOver(host)
        if proven {
            killGuests(host)
            host.dangerous = nil
            oracle.guestsProvenStopped[host.index.row] = host.number
        }
        addToTrace(.guestsStopped(proven: proven), on: host)
        host.run?.engineLink.post(.guestsStopped(proven: proven), by: .guestStopper)
    }
}
