import DaemonAPI
package import ManagerAPI
package import PoolModel

/// The manager's loop: asks the daemon, reads and writes the record, drives the guests, decides as master.
///
/// One ordinary thread owns the loop, the driver and the core, so a start and a report never overlap. The
/// loop lives as long as the process: call `begin` once, and then `turn` at the instant that it returns, or
/// when a port wakes it. All I/O goes through ports, so the simulator runs this same code.
///
/// A turn calls each `LoopPart` in a fixed order. The ends of guests are collected before any start, and the
/// report is made after the starts, so it lists each guest that may run. Other threads see only the
/// `ManagerView` that ends the turn. Whatever may block for long is in `ServiceLoop`.
package final class ManagerLoop: LoopPart {
    package struct Settings: Sendable {
        /// This host's name in the host table.
        package var host: String
        package var boot: String
        /// How often the record areas are read: half a statefile round.
        package var readInterval: TimeSpan
        /// Where other hosts reach this host's libvirtd.
        package var migrationURI: String?
        package var mutation = Mutation()

        package init(host: String, boot: String, readInterval: TimeSpan, migrationURI: String? = nil) {
            self.host = host
            self.boot = boot
            self.readInterval = readInterval
            self.migrationURI = migrationURI
        }
    }

    let shared: LoopState
    private let store: any RecordPort
    private let reader: RecordReader
    private let reporter: GuestReporter
    private let homes: HomeController
    private let protector: Protector
    private let mirrors: MirrorController
    private let startGuard: StartGuard
    private let follower: DefinitionFollower
    private let standby: StandbyReporter
    private let stalls: StallMonitor
    private let controller: GuestController
    private let testFailovers: TestFailoverDirector
    private let mover: DiskMover
    private let intake: RequestIntake
    /// The generation of the statefile whose areas are open; nil before.
    private var generation: PoolGeneration?
    /// Since when the master's manager is silent, or when this host last asked to replace it.
    private var masterSilentSince: MonotonicInstant?
    /// When this loop went on after a hang; nil once a reading has followed.
    private var resumedAt: MonotonicInstant?
    private var rest = IdleMonitor()
    private let servers: ServerFinder
    private var beats: [ManagerBeat?] = []
    private var writeFailedAt = MonotonicInstant.distantPast
    /// The areas are being opened on another statefile.
    private var isMoving = false

    /// How often the daemon is asked.
    package static let pollInterval = TimeSpan.milliseconds(200)
    /// How often an idle manager asks the daemon and reads the record areas.
    package static let idleInterval = TimeSpan.seconds(1)
    /// How long a host that has just become master has to show a sign of life.
    private static let masterTimeout = TimeSpan.seconds(5)

    package init(
        settings: Settings,
        daemon: any DaemonPort,
        driver: any HypervisorDriver,
        store: any RecordPort,
        host: any HostPort,
        operators: any OperatorPort,
        copies: (any LocalCopyPort)? = nil,
        drbd: (any MirrorDriver)? = nil,
        log: LoopLog
    ) {
        shared = LoopState(
            settings: settings,
            daemon: daemon,
            driver: driver,
            host: host,
            operators: operators,
            log: log
        )
        self.store = store
        reader = RecordReader(shared, store: store)
        reporter = GuestReporter(shared, reader: reader)
        homes = HomeController(shared, reader: reader)
        protector = Protector(shared, homes: homes, reporter: reporter)
        mirrors = MirrorController(shared, drbd: drbd, homes: homes, reporter: reporter)
        startGuard = StartGuard(shared, homes: homes, mirrors: mirrors, reporter: reporter)
        follower = DefinitionFollower(shared, homes: homes, copies: copies)
        standby = StandbyReporter(shared)
        stalls = StallMonitor(shared, inherited: copies?.inherited)
        servers = ServerFinder(shared)
        controller = GuestController(
            shared,
            homes: homes,
            startGuard: startGuard,
            follower: follower,
            reporter: reporter,
            stalls: stalls
        )
        testFailovers = TestFailoverDirector(
            shared,
            startGuard: startGuard,
            follower: follower,
            reporter: reporter
        )
        mover = DiskMover(shared, mirrors: mirrors, reporter: reporter)
        intake = RequestIntake(shared, startGuard: startGuard)
        shared.errors[.recordOpening] =
            "the daemon has not begun to join the pool; 'holdfast status' says why"
        follower.recall()
    }

    /// Finds the guests that run already.
    ///
    /// Call it once, before the first turn.
    package func begin() throws(HypervisorError) {
        for message in try driver.findGuests() { log.notice("\(message)") }
        log.info("\(driver.summary)")
    }

    /// One turn; returns when the next is due unless the waker is called before.
    package func turn() -> MonotonicInstant {
        host.showLife()
        for event in store.consumeEvents() { handle(event) }
        let now = host.now()
        let wakeUp = operators.consumeWakeUp()
        if let wakeUp { reader.want(wakeUp) }
        if now >= reader.nextPoll || wakeUp != nil {
            pollDaemon(now)
            reader.recordPoll(at: now)
        }
        let answers = intake.acceptRequests(now)
        // Publish before answering, so that the operator's next question sees the change.
        if !answers.isEmpty { publish() }
        answers.forEach(operators.settle)
        // The daemon kills the guests when it fences the host, and may have begun since the last poll.
        if controller.collectEnds() { pollDaemon(now) }
        homes.keepHomes(isQuiet: rest.isQuiet, now)
        protector.work(now)
        follower.refreshHypervisor(now)
        standby.report(isResting: homes.isResting, now)
        controller.forgetEndedOrders()
        startGuard.answerHandStarts(now)
        testFailovers.runTestFailovers(now)
        follower.keepCopy()
        var missing = missingStorages()
        var guests = driver.guests()
        mirrors.work(&guests)
        mirrors.addStalls(to: &missing)
        reporter.watchGate(now)
        mover.work()
        stalls.watch(guests, missing)
        controller.supervise(guests, missing, now)
        controller.watchWrites(guests, now)
        watchMaster(now)
        let services = operators.services
        let inputs = IdleMonitor.Inputs(
            liveset: view.liveset,
            guests: controller.listed(guests),
            newsCount: core?.newsCount,
            silent: core?.silentHosts,
            results: core?.orders.results,
            facts: facts(services.facts, missing),
            answers: services.answers + (protector.answers + testFailovers.answers).sorted { $0.id < $1.id },
            hypervisor: hypervisor,
            errors: errors
        )
        view.isIdle = rest.isIdle(inputs, waits, isWoken: core?.orders.record != nil, now: now)
        if !rest.hasWork {
            core?.keepBeating(now: now, wallSeconds: host.wallSeconds)
        } else {
            view.changeCount = rest.changeCount
            controller.dealWithGuests()
            decide(inputs, now)
        }
        // Never reuse `.others`: each report renews that statement, so it is checked each time.
        let isKnown = !rest.hasWork && reporter.reported != .others
        reporter.reportIfDue((isKnown ? reporter.reported : nil) ?? controller.presence, now)
        exchange(now)
        publish()
        guard core != nil, reader.current == nil, !isMoving else { return reader.nextPoll }
        return min(reader.nextPoll, reader.nextReading(isAwaited: startGuard.awaitsReading))
    }

    private var waits: IdleMonitor.Waits {
        IdleMonitor.Waits(
            onHost: controller.hadActions || !startGuard.handStarts.isEmpty || !homes.isIdle
                || !protector.isIdle || !testFailovers.isIdle || !mover.isIdle || !mirrors.isIdle
                || core?.requests.isEmpty == false,
            forVMs: !digest.isSettled,
            forDecision: core?.hasDecided != true,
            isMaster: core?.role != MasterRole.none
        )
    }

    private func missingStorages() -> MissingStorages {
        let volumes = driver.volumes
        let inUse = volumes.isEmpty ? digest.ownDisks : Set(digest.ownDisks.map { volumes[$0]?.target ?? $0 })
        return digest.needs.missing(places: volumes) { host.missingStorages(of: $0, inUse: inUse) }
    }

    /// This host's facts, including what it lacks for the pool's VMs.
    private func facts(_ surveyed: HostFacts?, _ missing: MissingStorages) -> HostFacts? {
        guard var facts = surveyed else { return nil }
        // The survey lags, and the phase in a dead host's last report decides whether its VMs restart.
        if facts.phase != nil, errors[.daemon] == nil, let liveset { facts.phase = liveset.phase }
        facts.taskProgress = errors[.powerOff] ?? facts.taskProgress
        guard digest.version != nil else { return facts }
        facts.gaps = digest.needs.gaps(driver.capabilities, missing: missing.all)
        if !missing.hung.isEmpty { facts.gaps?.hung = missing.hung.sorted() }
        servers.describe(in: &facts, missing: missing.all)
        return facts
    }

    /// Replaces a master whose manager is silent.
    ///
    /// The working member in the lowest row does that.
    private func watchMaster(_ now: MonotonicInstant) {
        guard let liveset = view.liveset, let master = liveset.master, let silent = core?.silentHosts,
            silent.contains(master),
            liveset.poolState == .active, liveset.phase == .member, let writtenAt = view.writtenAt,
            now - writtenAt < ManagerReport.silence,
            liveset.members.keys.filter({ !silent.contains($0) && liveset.canReport($0) }).min()
                == liveset.own
        else { return masterSilentSince = nil }
        guard let since = masterSilentSince else { return masterSilentSince = now }
        guard now - since > ManagerLoop.masterTimeout else { return }
        masterSilentSince = now
        let why = "the manager of \(name(master)), the master, is silent"
        log.warning("\(why): this host asks to become master")
        try? daemon.claimMastership(host: settings.host, why: why)
    }

    /// Notes that nobody watches this host's guests from now on; call it when the manager is stopped.
    package func stopWatching() { follower.stopWatching() }

    /// What the daemon said last.
    package var liveset: LivesetSnapshot? { view.liveset }

    package var publishedView: ManagerView { view }

    /// How many guests run here, or may.
    package var guestCount: Int { driver.guests().count }

    /// Whether this host's record area may be opened and written ([REC-1]).
    ///
    /// Until the daemon has a number, another machine with this host's name may be using the area ([INC-2]).
    package var ownsRecordArea: Bool {
        (view.liveset?.ownNumber ?? 0) != 0 || settings.mutation.areaOfAnotherIncarnation
    }

    // MARK: Storage

    private func handle(_ event: RecordEvent) {
        switch event {
        case .opened(let opened):
            open(opened)
        case .reading(let result):
            let isComplete = reader.end(now: host.now())
            view.readAt = host.now()
            settle(.recordReading, nil)
            core?.learn(result, isComplete: isComplete, now: host.now())
            reader.recordDamage()
        case .readingFailed(let reason):
            reader.recordFailure()
            settle(.recordReading, reason)
        case .written(let sequence, let budget):
            view.writtenAt = host.now()
            settle(.recordWriting, nil)
            core?.writeEnded(succeeded: true, sequence: sequence)
            core?.budget = budget
            if core?.slotBeat != nil, errors[.daemon] == nil {
                reporter.report(controller.presence, hasWritten: true)
            }
            // Read at once, so that this host also acts on the write without delay.
            if !view.isIdle || core?.slotBeat != nil { reader.want([]) }
        case .writingFailed(let reason):
            settle(.recordWriting, reason)
            core?.writeEnded(succeeded: false)
            writeFailedAt = host.now()
        case .waiting(let reason):
            settle(.recordOpening, reason)
        }
    }

    private func open(_ opened: OpenedAreas) {
        settle(.recordOpening, nil)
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
            follower.forgetRecord()
            view.copy = nil
            view.claimed = nil
            homes.forgetRecord()
        }
        var former: ManagerReport?
        if core == nil, case .payload(_, let payload) = opened.areas[opened.own] {
            former = payload.report
            follower.recall(payload.report)
            standby.recall(payload.report)
        }
        mirrors.open(generation: opened.generation.uuid, former: former)
        generation = opened.generation
        view.hosts = opened.hostNames
        reader.restart(now: host.now())
        isMoving = false
        settle(.recordPlace, nil)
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

    /// Whether the daemon uses the statefile in which this manager has opened the pool record.
    ///
    /// No host would see decisions written to a previous statefile.
    private func isOfOpenAreas(_ liveset: LivesetSnapshot) -> Bool {
        guard let generation, !liveset.generation.isEmpty else { return true }
        return liveset.generation == generation.uuid
    }

    /// Follows the daemon to another statefile.
    private func switchStatefile(_ liveset: LivesetSnapshot) {
        settle(.recordPlace, "the pool's statefile is \(liveset.statefile) now: its record is opened there")
        if !isMoving { isMoving = store.move(to: liveset.statefile) }
    }

    private func exchange(_ now: MonotonicInstant) {
        guard core != nil, !isMoving else { return }
        if ownsRecordArea, now - writeFailedAt >= ManagerLoop.pollInterval, let write = core?.nextWrite() {
            store.write(write.payload)
        }
        reader.beginReading(isAwaited: startGuard.awaitsReading, now)
    }

    // MARK: Daemon

    private func pollDaemon(_ now: MonotonicInstant) {
        do throws(DaemonFailure) {
            var liveset = try daemon.liveset()
            beats = Swift.exchange(&liveset.beats, with: [])
            shared.isApart = Swift.exchange(&liveset.isApart, with: false)
            view.daemonAnsweredAt = now
            settle(.daemon, nil)
            checkName(liveset)
            if liveset.epoch != view.liveset?.epoch || liveset.hosts != view.liveset?.hosts
                || liveset.isActingMaster != view.liveset?.isActingMaster
                || liveset.certificates != view.liveset?.certificates
            {
                reader.wantAll()
            }
            // Redirect areas that are not open yet, or they are sought on a statefile that the pool has left.
            if generation == nil, liveset.statefile != view.liveset?.statefile {
                _ = store.move(to: liveset.statefile)
            }
            view.liveset = liveset
            guard isOfOpenAreas(liveset) else { return switchStatefile(liveset) }
            if core != nil { view.hosts = liveset.hosts }
            core?.learn(liveset)
            core?.learn(beats, now: now)
            if let shownAt = core?.beatShownAt { view.writtenAt = view.writtenAt.map { max($0, shownAt) } }
        } catch {
            settle(.daemon, error.description)
            reporter.repeatReport()
        }
    }

    private func checkName(_ liveset: LivesetSnapshot) {
        let isSame = core == nil || liveset.own == core?.orders.host
        settle(
            .hostTable,
            isSame
                ? nil
                : "the daemon says that this host is row \(liveset.own) of the host table, the statefile says another"
        )
    }

    // MARK: Deciding

    private func decide(_ inputs: IdleMonitor.Inputs, _ now: MonotonicInstant) {
        // Report nothing while fencing: the master would take the guests' ends for crashes, and order the VMs
        // back to this host.
        guard view.liveset?.isFencing != true else { return }
        core?.answers = inputs.answers
        core?.hypervisor = hypervisor
        let running = controller.listed(driver.guests())
        core?.facts = inputs.facts
        core?.turn(running, totalMiB: driver.totalMiB, now: now, wallSeconds: host.wallSeconds)
        for change in core?.consumeJournal() ?? [] { write(change) }
        if let role = core?.role, role != view.core?.role ?? .none { write(role) }
    }

    /// After a hang this manager knows an old pool, so it counts as silent until it has read the areas again.
    private func recordTurn(at now: MonotonicInstant) {
        if now - (view.turnedAt ?? now) > ManagerReport.silence, let readAt = view.readAt {
            let since = resumedAt ?? now
            guard readAt > since else { return resumedAt = since }
        }
        resumedAt = nil
        view.turnedAt = now
    }

    /// Hands the present view to the other threads.
    package func publish() {
        view.core = core
        view.errors = errors
        recordTurn(at: host.now())
        view.totalMiB = driver.totalMiB
        view.cpuModels = driver.capabilities.cpuModels
        if rest.hasWork { view.guests = shared.runningGuests(driver.guests()) }
        operators.publish(view)
    }
}
