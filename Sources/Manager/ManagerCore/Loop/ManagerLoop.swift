import DaemonAPI
package import ManagerAPI
package import PoolModel

/// The manager's loop: asks the daemon, reads and writes the record, drives the guests, decides as master.
///
/// One ordinary thread owns the loop, the driver and the core, so a start and a report never overlap.
package final class ManagerLoop {
    /// The loop's settings.
    package struct Settings: Sendable {
        /// This host's name in the host table.
        package var host: String
        /// The present boot.
        package var boot: String
        /// How often the record areas are read: half a statefile round.
        package var readInterval: TimeSpan
        package var mutation = Mutation()

        package init(host: String, boot: String, readInterval: TimeSpan) {
            self.host = host
            self.boot = boot
            self.readInterval = readInterval
        }
    }

    let settings: Settings
    let daemon: any DaemonPort
    let driver: any HypervisorDriver
    let operators: any OperatorPort
    var log: LoopLog
    var core: ManagerState?
    /// The current problem of each component; it is logged when it begins and when it ends.
    var errors: [String: String] = [:]
    let store: any RecordPort
    let host: any HostPort
    /// The generation of the statefile whose areas are open; nil before.
    private var generation: PoolGeneration?
    let tracker: (any GuestTracker)?
    let definitions: (any DefinitionStore)?
    var homes = HomeState()
    var trials = TrialState()
    /// By request: what this host has changed in its definition, for the answer.
    var remarks: [String: [String]] = [:]
    let copies: (any LocalCopyPort)?
    /// The orders of whose runs this host would have kept every change.
    var watchedOrders: Set<StartOrderID> = []
    /// What the previous run has seen of the guests of hosts that could not report.
    var inheritedStandIns: [HypervisorReport.Drift] = []
    var digest = RecordDigest()
    var supervisor = GuestSupervisor()
    var starts = StartTimer()
    var hypervisor = HypervisorReport()
    /// The `checkedFrom` that this host works on, and since when.
    var checking: (version: RecordVersion, since: MonotonicInstant)?
    /// The `newsCount` at which the driver was last told the processors of other hosts' guests.
    var processorsNews: Int?
    /// Since when the master's manager is silent, or when this host last asked to replace it.
    var masterSilentSince: MonotonicInstant?
    private var rest = IdleMonitor()
    var view: ManagerView
    var earlyEnds: [GuestEnd] = []
    private(set) var polledAt = MonotonicInstant.distantPast
    var reading = ReadingState()
    /// A driver may need an action repeated although nothing has changed.
    var hadActions = false
    private var beats: [ManagerBeat?] = []
    private var writeFailedAt = MonotonicInstant.distantPast
    /// The areas are being opened on another statefile.
    private var isMoving = false
    var nextLeaving = MonotonicInstant.distantPast
    var reportedRunning: Bool?
    private var reportedRunningAt = MonotonicInstant.distantPast

    /// How often the daemon is asked.
    package static let pollInterval = TimeSpan.milliseconds(200)
    /// How often an idle manager asks the daemon and reads the record areas.
    package static let idleInterval = TimeSpan.seconds(1)
    /// How often an unchanged guest report is repeated to the daemon.
    private static let retellInterval = TimeSpan.seconds(2)
    /// How long a request waits for a master while high availability is off, when no host acts as one.
    static let disabledTimeout = TimeSpan.seconds(5)

    package init(
        settings: Settings,
        daemon: any DaemonPort,
        driver: any HypervisorDriver,
        store: any RecordPort,
        host: any HostPort,
        operators: any OperatorPort,
        copies: (any LocalCopyPort)? = nil,
        log: LoopLog
    ) {
        self.settings = settings
        self.daemon = daemon
        self.driver = driver
        tracker = driver as? any GuestTracker
        definitions = driver as? any DefinitionStore
        homes.decider.mutation = settings.mutation
        self.store = store
        self.copies = copies
        self.host = host
        self.operators = operators
        self.log = log
        view = ManagerView(host: settings.host)
        errors["record-opening"] = "the daemon has not begun to join the pool; 'holdfast status' says why"
        recall()
    }

    /// Finds the guests that run already.
    ///
    /// Call it once, before the first turn.
    package func begin() throws(HypervisorError) {
        for sentence in try driver.recoverGuests() { log.notice("\(sentence)") }
        log.info("\(driver.summary)")
    }

    /// One turn; returns when the next is due unless the waker is called before.
    package func turn() -> MonotonicInstant {
        host.showLife()
        for event in store.takeEvents() { take(event) }
        let now = host.now()
        let wakeUp = operators.takeWakeUp()
        if let wakeUp {
            reading.announced?.formUnion(wakeUp)
            reading.begunAt = .distantPast
        }
        if now >= nextPoll || wakeUp != nil {
            pollDaemon(now)
            polledAt = now
        }
        takeRequests(now)
        takeEnds()
        keepHomes(now)
        followHypervisor(now)
        answerHandStarts(now)
        runTrials(now)
        keepCopy()
        let missing = digest.needs.missing(places: tracker?.volumes ?? [:], probe: host.missingStorages)
        let guests = driver.guests()
        supervise(guests, missing, now)
        watchWrites(guests, now)
        watchMaster(now)
        let services = operators.services
        let inputs = IdleMonitor.Inputs(
            liveset: view.liveset,
            guests: listed(guests),
            newsCount: core?.newsCount,
            silent: core?.silentHosts,
            facts: facts(services.facts, missing),
            answers: services.answers + ownAnswers,
            hypervisor: hypervisor,
            errors: errors
        )
        let isSettled =
            digest.isSettled && !hadActions && homes.handStarts.isEmpty && homes.moves.isEmpty
            && homes.listsAfter.isEmpty && homes.tasks.isEmpty
            && core?.hasDecided == true
            && core?.requests.isEmpty == true && trials.tasks.isEmpty && trials.current == nil
        view.isIdle = rest.isIdle(
            inputs,
            isSettled: isSettled,
            isWoken: core?.agent.record?.isLogged == true,
            now: now
        )
        if !rest.hasWork {
            core?.keepBeating(now: now, wallSeconds: host.wallSeconds)
        } else {
            view.changeCount = rest.changeCount
            dealWithGuests()
            decide(inputs, now)
        }
        reportGuests(now)
        exchange(now)
        publish()
        return core == nil || reading.current != nil || isMoving ? nextPoll : min(nextPoll, nextReading)
    }

    var nextPoll: MonotonicInstant {
        polledAt + (view.isIdle ? ManagerLoop.idleInterval : ManagerLoop.pollInterval)
    }

    /// What the daemon said last.
    package var liveset: LivesetSnapshot? { view.liveset }

    /// How many guests run here, or may.
    package var guestCount: Int { driver.guests().count }

    /// Whether this host's record area may be opened and written ([REC-1]).
    ///
    /// Until the daemon has a number, another machine with this host's name may be using the area ([INC-2]).
    package var ownsRecordArea: Bool {
        (view.liveset?.ownNumber ?? 0) != 0 || settings.mutation.areaOfAnotherLife
    }

    // MARK: Storage

    private func take(_ event: RecordEvent) {
        switch event {
        case .opened(let opened):
            open(opened)
        case .reading(let result):
            let isComplete = reading.end(now: host.now())
            view.readAt = host.now()
            settle("record-reading", nil)
            core?.learn(result, isComplete: isComplete, now: host.now())
            noteDamage()
        case .readingFailed(let reason):
            reading.current = nil
            reading.announced = nil
            settle("record-reading", reason)
        case .written(let sequence, let budget):
            view.writtenAt = host.now()
            settle("record-writing", nil)
            core?.writeEnded(succeeded: true, sequence: sequence)
            core?.budget = budget
            if core?.slotBeat != nil, errors["daemon"] == nil {
                reportToDaemon(running: mayRunGuests, hasWritten: true)
            }
            // Read at once, so that this host also acts on the write without delay.
            if !view.isIdle || core?.slotBeat != nil { reading.begunAt = .distantPast }
        case .writingFailed(let reason):
            settle("record-writing", reason)
            core?.writeEnded(succeeded: false)
            writeFailedAt = host.now()
        case .waiting(let reason):
            settle("record-opening", reason)
        }
    }

    private func open(_ opened: OpenedAreas) {
        settle("record-opening", nil)
        // A move copies the areas, and after a recovery the hosts fill them. Otherwise a blank area means a
        // new format, in which no old epoch or order counts.
        if generation != nil, generation != opened.generation, opened.areas[opened.own] == .blank,
            view.liveset?.recoveries == 0
        {
            let text =
                "the statefile was formatted again, so this request and the pool record are gone;"
                + " run 'holdfast pool import', then repeat the command"
            for request in core?.requests ?? [] {
                operators.settle(HostAnswer(id: request.id, isAccepted: false, text: text))
            }
            core = nil
            digest = RecordDigest()
            hypervisor = HypervisorReport()
            checking = nil
            view.copy = nil
            view.claimed = nil
            homes.followed = nil
            homes.basis = nil
            homes.decider.book.changes = []
        }
        if core == nil, case .payload(_, let former) = opened.areas[opened.own] { recall(former.report) }
        generation = opened.generation
        view.hosts = opened.hostNames
        reading = ReadingState(checkedAt: host.now())
        isMoving = false
        settle("record-place", nil)
        let budget = opened.budget
        var core =
            core
            ?? ManagerState(
                host: opened.own,
                boot: settings.boot,
                content: opened.areas[opened.own],
                budget: budget,
                mutation: settings.mutation
            )
        core.areasChanged(keeping: view.copy?.record)
        core.budget = budget
        core.learn(beats, now: host.now())
        if let liveset = view.liveset, isOfOpenAreas(liveset) { core.learn(liveset) }
        self.core = core
        let newest = opened.areas.compactMap { area in
            if case .payload(_, let payload) = area { payload.master?.version } else { nil }
        }.max()
        log.info(
            "pool record open: \(view.hosts.count) areas, newest record \(newest ?? .zero)"
        )
    }

    /// Whether the daemon uses the statefile whose areas are open.
    ///
    /// No host would see decisions written to a previous statefile.
    private func isOfOpenAreas(_ liveset: LivesetSnapshot) -> Bool {
        guard let generation, !liveset.generation.isEmpty else { return true }
        return liveset.generation == generation.uuid
    }

    /// Follows the daemon to another statefile.
    private func follow(_ liveset: LivesetSnapshot) {
        settle("record-place", "the pool's statefile is \(liveset.statefile) now: its record is opened there")
        if !isMoving { isMoving = store.move(to: liveset.statefile) }
    }

    private func exchange(_ now: MonotonicInstant) {
        guard core != nil, !isMoving else { return }
        if ownsRecordArea, now - writeFailedAt >= ManagerLoop.pollInterval, let write = core?.nextWrite() {
            store.write(write.payload)
        }
        beginReading(now)
    }

    // MARK: Daemon

    private func pollDaemon(_ now: MonotonicInstant) {
        do throws(DaemonFailure) {
            var liveset = try daemon.liveset()
            beats = Swift.exchange(&liveset.beats, with: [])
            view.daemonAnsweredAt = now
            settle("daemon", nil)
            checkName(liveset)
            if liveset.epoch != view.liveset?.epoch || liveset.hosts != view.liveset?.hosts
                || liveset.isActingMaster != view.liveset?.isActingMaster
                || liveset.certificates != view.liveset?.certificates
            {
                reading.wantAll()
            }
            // The areas may still be sought on a statefile that the pool has left.
            if generation == nil, liveset.statefile != view.liveset?.statefile {
                _ = store.move(to: liveset.statefile)
            }
            view.liveset = liveset
            guard isOfOpenAreas(liveset) else { return follow(liveset) }
            if core != nil { view.hosts = liveset.hosts }
            core?.learn(liveset)
            core?.learn(beats, now: now)
            if let shownAt = core?.beatShownAt { view.writtenAt = view.writtenAt.map { max($0, shownAt) } }
        } catch {
            settle("daemon", error.description)
            reportedRunning = nil
        }
    }

    private func checkName(_ liveset: LivesetSnapshot) {
        let isSame = core == nil || liveset.own == core?.agent.host
        settle(
            "host-table",
            isSame
                ? nil
                : "the daemon says that this host is row \(liveset.own) of the host table, the statefile says another"
        )
    }

    private func reportGuests(_ now: MonotonicInstant) {
        let running = rest.hasWork ? mayRunGuests : reportedRunning ?? mayRunGuests
        guard running != reportedRunning || now - reportedRunningAt > ManagerLoop.retellInterval else {
            return
        }
        reportToDaemon(running: running)
    }

    func reportToDaemon(running: Bool, hasWritten: Bool? = nil) {
        do throws(DaemonFailure) {
            var command = GuestsCommand(running: running)
            if canRead(host.now()) { command.beat = core?.slotBeat }
            command.hasWritten = hasWritten
            command.routes = supervisor.routes
            try daemon.report(command)
            reportedRunning = running
            reportedRunningAt = host.now()
        } catch {
            reportedRunning = nil
        }
    }

    // MARK: Deciding

    private func decide(_ inputs: IdleMonitor.Inputs, _ now: MonotonicInstant) {
        core?.answers = inputs.answers
        core?.hypervisor = hypervisor
        let running = listed(driver.guests())
        core?.facts = inputs.facts
        core?.turn(running, totalMiB: driver.totalMiB, now: now, wallSeconds: host.wallSeconds)
        for change in core?.takeJournal() ?? [] { log(change) }
        if let role = core?.role, role != view.core?.role ?? .none { log(role) }
    }

    /// Hands the present view to the other threads.
    package func publish() {
        view.core = core
        view.errors = errors
        view.turnedAt = host.now()
        view.hasStandIn = trials.current != nil
        view.totalMiB = driver.totalMiB
        if rest.hasWork { view.guests = driver.guests().map { RunningGuest($0) } }
        operators.publish(view)
    }

    /// Records and logs the beginning or end of a problem.
    func settle(_ part: String, _ error: String?) {
        guard errors[part] != error else { return }
        if let error {
            log.warning("\(error)", metadata: ["reason": part])
        } else {
            log.info("\(part) works again", metadata: ["reason": part])
        }
        errors[part] = error
    }

    func name(_ row: Int) -> String { view.hosts.indices.contains(row) ? view.hosts[row] : "host #\(row)" }
}
