import ClusterStack
import Config
import Control
import DaemonAPI
import DaemonRules
import LinuxPlatform
import LivesetEngine
import MessageAuthentication
import NodeRuntime
import PoolChange
import PoolModel
import StatefileLayout

/// Runs the daemon's startup and shutdown in the required order.
///
/// Signals are set up before threads, and the log before anything that can fail. The control socket opens
/// before the statefile, so that a host can report a missing statefile. The engine starts once the header is
/// read. Then the bridge runs on this thread.
struct Daemon {
    let settings: DaemonSettings
    let keys: LiveKeys
    let signals: StopSignals
    let log: DaemonLog
    private let logThread: LogThread
    /// Why the memory could not be locked; nil if it is.
    private let lockError: SystemError?
    let notice: @Sendable (String, Int32?) -> Void = { Systemd.notify($0, descriptor: $1) }

    /// Prepares what everything else needs: locked memory, signals, log.
    init(settings: DaemonSettings, keys: LiveKeys) throws(StartFailure) {
        self.settings = settings
        self.keys = keys
        // The lock fills the whole stack of each thread that runs already.
        lockError = MemoryLock.lockAll()
        do {
            signals = try StopSignals()
            logThread = try LogThread(program: "holdfastd")
            log = DaemonLog(queue: logThread.queue, history: EventHistory(), host: settings.host.name)
        } catch {
            throw StartFailure(.system, "the daemon cannot start: \(error)")
        }
    }

    /// Runs until the daemon may exit, and always logs the reason.
    func run() -> DaemonExitStatus {
        let status: DaemonExitStatus
        do throws(StartFailure) {
            status = try serve()
        } catch {
            log.write(.daemonStopping, .critical, error.description, ["EXIT": "\(error.status.rawValue)"])
            status = error.status
        }
        notice("STOPPING=1", nil)
        logThread.close()
        return status
    }

    private func serve() throws(StartFailure) -> DaemonExitStatus {
        let startedAt = BootClock().now()
        try OwnDirectories.make(settings.paths)
        guard let boot = BootID(readingFrom: settings.host.bootIDFile) else {
            throw StartFailure(
                .configuration,
                "host.boot-id-file = \(settings.host.bootIDFile): holds no boot id (a UUID); without it a new"
                    + " boot cannot be distinguished from a daemon restart"
            )
        }
        let returns = ReturnStore(
            directory: settings.paths.stateDirectory,
            policy: ReturnPolicy(
                removalLimit: settings.policy.removalLimit,
                selfFenceLimit: settings.policy.selfFenceLimit
            ),
            log: log
        )
        let former = FormerIncarnation(reading: settings.paths.stateDirectory, log)
        let resumes = former.resumes(in: boot)
        let shared = DaemonSharedState(
            settings: settings,
            startedAt: startedAt,
            guests: GuestTracker(mayHaveInherited: resumes)
        )
        reportStart(shared)
        if let record = former.found?.record, record.mark == .held, record.boot != boot {
            returns.recordUncleanEnd(record.number)
        }
        let (server, serverThread) = try startServer(shared, returns)
        defer {
            server.stop()
            serverThread.join()
        }
        // Record the run only now that this is the only daemon. A second daemon would count as a crash.
        let runs = RunStore(
            directory: settings.paths.runDirectory,
            boot: String(boot.rawValue, radix: 16),
            isResuming: resumes,
            limit: settings.policy.crashLimit,
            log: log
        )
        defer { runs.recordEnd() }  // An orderly exit is not a crash.
        let stack = settings.xapi.map { StackService($0, shared: shared, log: log) }
        do throws(StartFailure) {
            try stack?.start()
            // A disarmed host under XAPI must not resume its membership after a crash.
            let restarts =
                stack?.rule().memory.isDisarmed == true
                ? false : try guardHost(shared, boot, former, returns, runs)
            if !restarts { stack?.finish(nil) }
        } catch {
            stack?.finish(error)
            throw error
        }
        return .stopped
    }

    /// Runs the engine until the daemon may exit; returns true for a graceful restart.
    private func guardHost(
        _ shared: DaemonSharedState,
        _ boot: BootID,
        _ former: FormerIncarnation,
        _ returns: ReturnStore,
        _ runs: RunStore
    ) throws(StartFailure) -> Bool {
        let resumes = former.resumes(in: boot)
        let gate = try takeOverGate()
        if !resumes, try !hasPorts(shared) { return false }
        notice("READY=1\nSTATUS=reading the statefile's header", nil)
        let disarmed = DisarmedWatchdog(settings: settings, log: log)
        let stored = Daemon.stored(DisarmedWatchdog.storedName)
        try disarmed.takeOver(stored: stored, isResuming: resumes || former.found == nil)
        var restartsGracefully = false
        defer { if !restartsGracefully { disarmed.leaveFeeder(ifHeldBy: shared.parts?.fence) } }
        let bridgeWaker = try waker()
        let recovery = try startRecovery(shared, returns, boot)
        guard let found = try waitForHeader(shared, bridgeWaker, disarmed, recovery),
            recovery?.permitsEngine() != false
        else { return false }
        let recordings = FlightDirectory(
            directory: settings.paths.flightDirectory,
            limit: settings.flight.fileLimit
        )
        let formerEnd = FormerEnd(
            former.found?.record,
            presentBoot: boot,
            returns: returns.current,
            recordings: recordings
        )
        shared.formerEnd = formerEnd?.end
        let run = runStart(boot, former, pool: found.header.generation.uuid, returns, disarmed)
        shared.use(found.statefile)
        try Assembly(shared: shared, log: log, keys: keys, bridgeWaker: bridgeWaker, gate: gate).start(
            found,
            run: run,
            recovery?.mailbox
        )
        let isQuarantined = run.engine.quarantine != nil
        restartsGracefully = try bridge(
            shared,
            returns,
            runs,
            bridgeWaker,
            isQuarantined: isQuarantined,
            formerEnd
        )
        return restartsGracefully
    }

    /// Takes over the gate that a former run has left; nil below XAPI, where no gate is used.
    private func takeOverGate() throws(StartFailure) -> HostGate? {
        guard settings.xapi == nil else { return nil }
        let gate = HostGate(monitor: try waker())
        do { try gate.finishRemoval() } catch {
            log.write(.gate, .warning, "the gate's firewall rules could not be removed: \(error)")
        }
        return gate
    }

    /// Logs the start and any safety warnings.
    private func reportStart(_ shared: DaemonSharedState) {
        log.write(
            .daemonStarted,
            .info,
            "holdfastd \(HoldfastVersion.text) starts on \(settings.host.name), \(settings.timing.words), D ="
                + " \(settings.timing.derived.certainlyDead), configuration \(settings.file)"
        )
        if let lockError { shared.warn(SafetyWarnings.notLocked(lockError)) }
        for warning in shared.warnings { log.weakened(warning) }
    }

    // MARK: socket

    private func startServer(_ shared: DaemonSharedState, _ returns: ReturnStore) throws(StartFailure)
        -> (AdminServer, PlatformThread)
    {
        let requests = OperatorRequests(shared: shared, log: log)
        let router = DaemonRouter.make(requests: requests) { returns.clear() }
        let server = AdminServer(
            path: settings.paths.daemonSocket,
            router: router,
            lookers: DaemonSettings.lookers
        )
        do throws(AdminServerError) {
            try server.probe()
        } catch {
            throw StartFailure(.alreadyRuns, error.description)
        }
        let log = self.log
        do throws(SystemError) {
            let thread = try PlatformThread.start(name: "hf-admin", stackByteCount: 2 << 20) {
                do throws(AdminServerError) { try server.run() } catch {
                    log.write(.weakenedSafety, .error, "\(error): this host accepts no commands")
                }
            }
            return (server, thread)
        } catch {
            throw StartFailure(.system, "the daemon cannot start: \(error)")
        }
    }

    private func startRecovery(_ shared: DaemonSharedState, _ returns: ReturnStore, _ boot: BootID)
        throws(StartFailure) -> RecoveryService?
    {
        do throws(SystemError) {
            return try RecoveryService(shared, log: log, returns: returns, boot: boot)
        } catch {
            throw StartFailure(.system, "the daemon cannot start: \(error)")
        }
    }

    private func waker() throws(StartFailure) -> Waker {
        do throws(SystemError) { return try Waker() } catch {
            throw StartFailure(.system, "the daemon cannot start: \(error)")
        }
    }

    // MARK: the main thread's waits

    /// Waits for the ports that the configuration names; false when the daemon was asked to stop meanwhile.
    private func hasPorts(_ shared: DaemonSharedState) throws(StartFailure) -> Bool {
        let ports = NamedPorts(shared: shared, log: log, notice: notice)
        return try ports.wait(signals, try poller(try waker()))
    }

    func poller(_ waker: Waker) throws(StartFailure) -> Poller {
        do throws(SystemError) {
            let poller = try Poller(waker: waker)
            try poller.watch(signals.descriptor)
            return poller
        } catch {
            throw StartFailure(.system, "the daemon cannot start: \(error)")
        }
    }

    /// Waits for the statefile's header; nil when the daemon was asked to stop meanwhile.
    private func waitForHeader(
        _ shared: DaemonSharedState,
        _ waker: Waker,
        _ disarmed: DisarmedWatchdog,
        _ recovery: RecoveryService?
    ) throws(StartFailure) -> HeaderFound? {
        let reading = HeaderReading(waker: waker)
        do throws(SystemError) {
            try reading.start(
                StatefileSearch(settings, log: log, recovery: recovery),
                keys: keys
            )
        } catch {
            throw StartFailure(.system, "the daemon cannot start: \(error)")
        }
        var poller = try poller(waker)
        var reported: String?
        var ears = RecoveryListener(settings, keys: keys, mailbox: recovery?.mailbox)
        while true {
            switch reading.current {
            case .found(let found): return found
            case .reconfigured:
                log.write(
                    .daemonStopping,
                    .notice,
                    "the pool configuration has changed: the daemon restarts to use it"
                )
                return nil
            case .stopped(let words):
                shared.set(statefileError: words)
                guard reported != words else { break }
                reported = words
                notice("STATUS=\(words)", nil)
            case .waiting(let failure):
                shared.set(statefileError: failure)
                guard reported != failure, reported != nil || failure != HeaderReading.notYet else { break }
                reported = failure
                log.write(
                    .waitingToJoin,
                    .error,
                    "\(JoinMessage.noStatefile) \(failure)",
                    ["REASON": "no-statefile"]
                )
                notice("STATUS=cannot access the heartbeat disk: \(failure)", nil)
            }
            if let signal = signals.next() {
                let state =
                    shared.guests.mayHaveInherited
                    ? "it could not resume; a watchdog that a former daemon armed resets this host"
                    : "it was not a member"
                log.write(.daemonStopping, .notice, "the daemon stops (\(signal)): \(state)")
                return nil
            }
            let now = BootClock().now()
            ears.listen(poller)
            poller.wait(until: min(now + .seconds(1), disarmed.feed(now: now)))
        }
    }

    /// Runs the bridge until the daemon may exit; returns true for a graceful restart.
    private func bridge(
        _ shared: DaemonSharedState,
        _ returns: ReturnStore,
        _ runs: RunStore,
        _ waker: Waker,
        isQuarantined: Bool,
        _ formerEnd: FormerEnd?
    ) throws(StartFailure) -> Bool {
        guard let parts = shared.parts else {
            preconditionFailure("the assembly has put the parts into the shared state")
        }
        var bridge = Bridge(
            shared: shared,
            parts: parts,
            log: log,
            returns: returns,
            runs: runs,
            isQuarantined: isQuarantined,
            formerEnd: formerEnd,
            notice: notice
        )
        var poller = try poller(waker)
        while true {
            switch bridge.turn(now: BootClock().now()) {
            case .goOn: break
            case .stop:
                log.write(.daemonStopping, .info, "the daemon stops: nothing here needs it")
                return false
            case .restartGracefully:
                log.write(
                    .daemonStopping,
                    .notice,
                    "the daemon exits for a graceful restart: this host stays a member"
                        + (parts.watchdog.current.facts.map {
                            ", and its watchdog waits \($0.timeoutSeconds) s"
                        } ?? "")
                )
                return true
            }
            MachineTwins.show(parts.engine.status.read(), bridge.hostNames, on: shared, log)
            if let signal = signals.next() {
                // SIGHUP is no restart request during a shutdown, when systemd sends it to all processes.
                if signal == StopSignals.handOver, !EndSigns.isSystemEnding {
                    bridge.askForGracefulRestart()
                } else {
                    bridge.askToStop(signal: signal)
                }
                continue
            }
            poller.wait(until: BootClock().now() + settings.pace.bridge)
        }
    }
}
