import AdminProtocol
public import HypervisorAPI
import LinuxPlatform
public import Logging
public import PoolModel
import StatefileMedium

/// The manager's loop: asks the daemon, reads and writes the record, drives the guests, decides as master.
///
/// One ordinary thread owns it, the driver and the core; so a start and a report are always one after the
/// other.
public final class ManagerLoop {
    /// What the loop is told.
    public struct Settings: Sendable {
        /// This host's name in the host table.
        public var host: String
        /// The present boot.
        public var boot: String
        /// How often the record areas are read: half a statefile round.
        public var readInterval: TimeSpan

        /// The settings with these values.
        public init(host: String, boot: String, readInterval: TimeSpan) {
            self.host = host
            self.boot = boot
            self.readInterval = readInterval
        }
    }

    let settings: Settings
    let daemon: any DaemonPort
    let driver: any HypervisorDriver
    let shared: ManagerSharedState
    var log: Logger
    var core: ManagerState?
    /// What is wrong, by part: told once when it begins and once when it ends.
    var troubles: [String: String] = [:]
    private let store: RecordStore
    private let storages: StorageProbe?
    private let probe: StatefileProbe?
    /// The generation of the statefile whose areas are open; nil before.
    private var generation: PoolGeneration?
    private var needs = (of: RecordVersion.zero, all: PoolNeeds())
    let clock = BootClock()
    var view: ManagerView
    var earlyEnds: [GuestEnd] = []
    private var askedAt: [String: MonotonicInstant] = [:]
    private var nextPoll = MonotonicInstant.distantPast
    private var nextReading = MonotonicInstant.distantPast
    private var isReading = false
    /// The areas are being opened on another statefile.
    private var isMoving = false
    var nextLeaving = MonotonicInstant.distantPast
    private var toldRunning: Bool?
    private var toldRunningAt = MonotonicInstant.distantPast

    /// How often the daemon is asked.
    public static let pollInterval = TimeSpan.milliseconds(200)
    /// How often the daemon is told again whether guests run, although it did not change.
    private static let retellInterval = TimeSpan.seconds(2)
    /// How long a request waits for a master before it is taken back.
    public static let requestPatience = TimeSpan.seconds(600)
    /// The same while high availability is off, when no host acts as master.
    private static let disabledPatience = TimeSpan.seconds(5)

    /// A loop that has not begun.
    public init(
        settings: Settings,
        daemon: any DaemonPort,
        driver: any HypervisorDriver,
        store: RecordStore,
        storages: StorageProbe? = nil,
        probe: StatefileProbe? = nil,
        shared: ManagerSharedState,
        log: Logger
    ) {
        self.settings = settings
        self.daemon = daemon
        self.driver = driver
        self.store = store
        self.storages = storages
        self.probe = probe
        self.shared = shared
        self.log = log
        view = ManagerView(host: settings.host)
    }

    /// Finds the guests that run already.
    ///
    /// To be called once, before the first turn.
    public func begin() throws(HypervisorError) {
        for sentence in try driver.recoverGuests() { log.notice("\(sentence)") }
        log.info("\(driver.summary)")
    }

    /// One turn; returns when the next is due unless the waker is called before.
    public func turn() -> MonotonicInstant {
        for event in store.takeEvents() { take(event) }
        let now = clock.now()
        if now >= nextPoll {
            pollDaemon(now)
            nextPoll = now + ManagerLoop.pollInterval
        }
        takeRequests(now)
        takeEnds()
        dealWithGuests()
        tellGuests(now)
        decide(now)
        exchange(now)
        publish()
        return core == nil || isReading ? nextPoll : min(nextPoll, nextReading)
    }

    /// How many guests run here, or may.
    public var guestCount: Int { driver.guests().count }

    // MARK: Storage

    private func take(_ event: RecordEvent) {
        switch event {
        case .opened(let opened):
            open(opened)
        case .reading(let reading):
            isReading = false
            view.readAt = clock.now()
            settle("record-reading", nil)
            core?.learn(reading, now: clock.now())
            noteDamage()
        case .readingFailed(let reason):
            isReading = false
            settle("record-reading", reason)
        case .written:
            view.writtenAt = clock.now()
            settle("record-writing", nil)
            core?.writeEnded(succeeded: true)
            // What was written is to be acted upon at once, here as well.
            nextReading = .distantPast
        case .writingFailed(let reason):
            settle("record-writing", reason)
            core?.writeEnded(succeeded: false)
        case .waiting(let reason):
            settle("record-opening", reason)
        }
    }

    private func open(_ opened: OpenedAreas) {
        settle("record-opening", nil)
        (generation, view.hosts) = (opened.generation, opened.hostNames)
        (isReading, isMoving, nextReading) = (false, false, .distantPast)
        settle("record-place", nil)
        let limit = opened.payloadLimit
        // A quarter is left for reports, the ledger and growth within an entry.
        var core =
            core
            ?? ManagerState(
                host: opened.own,
                boot: settings.boot,
                content: opened.areas[opened.own],
                budgetBytes: limit / 4 * 3
            )
        core.areasChanged()
        if let liveset = view.liveset, isOfOpenAreas(liveset) { core.learn(liveset) }
        self.core = core
        let newest = opened.areas.compactMap { area in
            if case .payload(_, let payload) = area { payload.master?.version } else { nil }
        }.max()
        log.info(
            "pool record open: \(view.hosts.count) areas of \(limit) bytes, newest record \(newest ?? .zero)"
        )
    }

    /// Whether the daemon speaks of the pool whose areas are open: a master that wrote its decisions to the
    /// areas of a former statefile would decide for nobody.
    private func isOfOpenAreas(_ liveset: LivesetSnapshot) -> Bool {
        guard let generation, !liveset.generation.isEmpty else { return true }
        return liveset.generation == generation.uuid
    }

    /// The daemon works on another statefile than the one whose areas are open here.
    private func follow(_ liveset: LivesetSnapshot) {
        settle("record-place", "the pool's statefile is \(liveset.statefile) now: its record is opened there")
        guard let place = try? StatefileAddress(liveset.statefile), !isMoving else { return }
        isMoving = true
        store.move(to: place)
    }

    private func noteDamage() {
        guard let damaged = core?.damaged else { return }
        let words = damaged.sorted { $0.key < $1.key }.map {
            "the record area of \(name($0.key)) is damaged: \($0.value)"
        }
        settle("record-damage", words.isEmpty ? nil : words.joined(separator: "; "))
    }

    private func exchange(_ now: MonotonicInstant) {
        guard core != nil, !isMoving else { return }
        if let write = core?.nextWrite() { store.write(write.payload) }
        guard !isReading, now >= nextReading, let number = core?.beginReading() else { return }
        isReading = true
        nextReading = now + settings.readInterval
        store.read(number)
    }

    // MARK: Daemon

    private func pollDaemon(_ now: MonotonicInstant) {
        do throws(DaemonTrouble) {
            let liveset = try daemon.liveset()
            view.daemonAnsweredAt = now
            settle("daemon", nil)
            checkName(liveset)
            if liveset.epoch != view.liveset?.epoch || liveset.isActingMaster != view.liveset?.isActingMaster
            {
                nextReading = .distantPast
            }
            view.liveset = liveset
            guard isOfOpenAreas(liveset) else { return follow(liveset) }
            core?.learn(liveset)
        } catch {
            settle("daemon", error.description)
            toldRunning = nil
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

    private func tellGuests(_ now: MonotonicInstant) {
        let running = !driver.guests().isEmpty
        guard running != toldRunning || now - toldRunningAt > ManagerLoop.retellInterval else { return }
        tell(running: running)
    }

    func tell(running: Bool) {
        do throws(DaemonTrouble) {
            try daemon.report(guestsRunning: running)
            (toldRunning, toldRunningAt) = (running, clock.now())
        } catch {
            toldRunning = nil
        }
    }

    // MARK: Deciding

    private func takeRequests(_ now: MonotonicInstant) {
        guard let waiting = core?.requests.count else { return }
        for (request, at) in shared.takeInbox(most: ManagerState.requestLimit - waiting) {
            let isTaken = core?.ask(withNeeds(request)) ?? false
            precondition(isTaken, "no more requests are taken than there is room for")
            askedAt[request.id] = at
        }
        for request in core?.requests ?? [] {
            if let answer = core?.answer(to: request.id) {
                finish(request, answer)
            } else if let reason = hopelessness(of: request, now) {
                finish(request, RequestAnswer(id: request.id, isAccepted: false, text: reason))
            }
        }
    }

    private func finish(_ request: ManagerRequest, _ answer: RequestAnswer) {
        shared.settle(answer)
        core?.forget(request.id)
        askedAt[request.id] = nil
    }

    /// Why nobody need wait any longer for what the master makes of a request; nil while it may still come.
    private func hopelessness(of request: ManagerRequest, _ now: MonotonicInstant) -> String? {
        let age = now - (askedAt[request.id] ?? now)
        // One that was asked a moment ago may have been answered just before the pool went off.
        if view.liveset?.poolState == .disabled, age > ManagerLoop.disabledPatience {
            return "\(ManagerRouter.whileDisabled); the request was taken back"
        }
        guard age > ManagerLoop.requestPatience else { return nil }
        return "no master answered within \(ManagerLoop.requestPatience); the request was taken back"
    }

    /// The driver alone can read a definition.
    private func withNeeds(_ request: ManagerRequest) -> ManagerRequest {
        var request = request
        switch request.kind {
        case .register(var wish):
            wish.needs = driver.needs(of: wish.definition)
            request.kind = .register(wish)
        case .restore(var backup):
            for index in backup.vms.indices {
                backup.vms[index].needs = driver.needs(of: backup.vms[index].definition)
            }
            request.kind = .restore(backup)
        case .set, .start, .stop, .remove, .move, .pool, .maintenance: break
        }
        return request
    }

    private func decide(_ now: MonotonicInstant) {
        // Told before the core is touched: it is read for them.
        core?.trial = shared.trial(now: now)
        let facts = facts(now)
        core?.facts = facts
        core?.turn(listed(), totalMiB: driver.totalMiB, now: now, wallSeconds: WallClock.secondsSince1970)
        for change in core?.takeJournal() ?? [] { tell(change) }
        if let role = core?.role, role != view.core?.role ?? .none { tell(role) }
    }

    /// What this host is like, with what the record's VMs would miss on it.
    private func facts(_ now: MonotonicInstant) -> HostFacts? {
        guard var facts = shared.facts else { return nil }
        facts.trial = core?.wantedTrial.flatMap { probe?.answer(to: $0) }
        guard let record = core?.agent.record else { return facts }
        if needs.of != record.version { needs = (record.version, PoolNeeds(record)) }
        let capabilities = driver.capabilities
        facts.cpuCount = capabilities.cpuCount
        facts.gaps = needs.all.gaps(capabilities, missing: storages?.missing(of: needs.all.storages, now: now) ?? [])
        return facts
    }

    private func publish() {
        (view.core, view.troubles) = (core, troubles)
        (view.guests, view.totalMiB) = (driver.guests().map { RunningGuest($0) }, driver.totalMiB)
        shared.publish(view)
    }

    /// Notes that something began or ceased to be wrong.
    func settle(_ part: String, _ trouble: String?) {
        guard troubles[part] != trouble else { return }
        if let trouble {
            log.warning("\(trouble)", metadata: ["reason": "\(part)"])
        } else {
            log.info("\(part) works again", metadata: ["reason": "\(part)"])
        }
        troubles[part] = trouble
    }

    func name(_ row: Int) -> String { view.hosts.indices.contains(row) ? view.hosts[row] : "host #\(row)" }
}
