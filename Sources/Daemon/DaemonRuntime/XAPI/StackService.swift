import ClusterStack
import Config
import Control
import DaemonAPI
import DaemonRules
import Dom0
import Glibc
import LinuxPlatform
import LivesetEngine
import NodeRuntime
import PoolModel
import Synchronization

/// Answers XAPI's scripts on a socket of its own, and ends the session when this host is disarmed.
final class StackService: Sendable {
    private struct State {
        var memory: StackMemory
        var statefile = LatencyRange()
        var polls = PollCount()
        var disabledAt: MonotonicInstant?
        /// A script asked the disarmed daemon to stop.
        var isStopWanted = false
        /// Set once the daemon was asked to exit for good.
        var outcome: StackReply?
    }

    let shared: DaemonSharedState
    let xapi: XAPISettings
    let log: DaemonLog
    let health = Mutex(ToolstackHealth())
    private let state: Mutex<State>

    static let stopped = StackReply(.cannotJoin, "the daemon was stopped; run ha_start_daemon again")

    init(_ xapi: XAPISettings, shared: DaemonSharedState, log: DaemonLog) {
        self.xapi = xapi
        self.shared = shared
        self.log = log
        // If the memory is lost, assume that it recorded a handover, which must then be finished.
        var lost = StackMemory()
        lost.isHandingOver = xapi.hosts.count > 1
        lost.wasRefused = xapi.hosts.count > 1
        state = Mutex(State(memory: StackSession.recall() ?? lost))
        if StackSession.beganWithGuests { shared.withGuests { $0.managerReported(running: true) } }
    }

    /// Starts the threads, which live as long as the process.
    func start() throws(StartFailure) {
        do {
            UnixListener.removeFile(StackSession.socket)
            let listener = try UnixListener(at: StackSession.socket)
            // Use large stacks: an unoptimised build keeps many copies of the status on the stack. Unused
            // stack takes no memory.
            _ = try PlatformThread.start(name: "hf-scripts", stackByteCount: 4 << 20) { self.serve(listener) }
            _ = try PlatformThread.start(name: "hf-toolstack", stackByteCount: 4 << 20) {
                ToolstackMonitor(service: self).run()
            }
            _ = try PlatformThread.start(name: "hf-messages", stackByteCount: 4 << 20) {
                var reporter = EventReporter(service: self)
                reporter.run()
            }
        } catch { throw StartFailure(.system, "the daemon cannot start: \(error)") }
    }

    /// Closes the session as the daemon exits, unless this host may be armed.
    func finish(_ failure: StartFailure?) {
        let (memory, outcome) = (rule().memory, state.withLock { $0.outcome })
        guard memory.isDisarmed || memory.epoch == .zero && !shared.settings.holdsNumber else { return }
        if outcome == StackReply.poolDisabled { try? ProtectionMark.clear() }
        if memory.isDisarmed { EventReporter.forget(shared.settings) }
        StackSession.close(
            failure.map { StackReply(.systemError, $0.description) } ?? outcome ?? StackService.stopped
        )
    }

    /// The rule for this moment, with its memory stored.
    func rule(changing change: (inout StackMemory) -> Void = { _ in }) -> StackRule {
        let parts = shared.parts
        return state.withLock { state in
            var memory = state.memory
            change(&memory)
            let rule = StackRule(
                parts?.engine.status.read(),
                memory: memory,
                isWatchdogOpen: parts?.fence.phase.isDisarmed == false,
                isFencing: parts?.fence.isGuestStopOrdered == true || parts?.fence.fenceReason != nil,
                now: BootClock().now()
            )
            guard rule.memory != state.memory else { return rule }
            state.memory = rule.memory
            do throws(OwnFileError) { try StackSession.store(rule.memory) } catch {
                log.write(.configuration, .error, "\(error)")
            }
            return rule
        }
    }

    /// Whether this host is the coordinator, and XAPI's monitor has stopped polling the liveset.
    func isMonitorStalled(_ rule: StackRule) -> Bool {
        let isCoordinator = rule.isOnline && rule.status?.view.master == rule.status?.own
        // A XAPI that fails its health check has a condition of its own.
        let isExpected = isCoordinator && health.withLock { $0.error == nil }
        return state.withLock { $0.polls.isStalled(isExpected: isExpected, now: rule.now) }
    }

    private func serve(_ listener: UnixListener) {
        var waker = MonitorWaker(log: log)
        var waits = [StreamWait(listener)]
        var isSettled = false
        while true {
            StreamWait.wait(&waits, milliseconds: isSettled ? 2000 : 100)
            let rule = rule()
            // Poll quickly after a removal, because XAPI should hear of the certificate at once.
            isSettled = rule.isOnline && rule.status?.view.removed.isEmpty == true
            advance(rule)
            if xapi.wakes { waker.step(rule) }
            if waker.isCalling || rule.status?.view.master == nil { isSettled = false }
            guard waits[0].isReady, let stream = try? listener.accept(),
                let bytes = try? stream.receive(until: rule.now + .seconds(1), isWhole: { !$0.isEmpty }),
                let request = StackRequest(rawValue: bytes[0]), let reply = answer(request)
            else { continue }
            _ = try? stream.send(reply.bytes, until: BootClock().now() + .seconds(1))
        }
    }

    private func answer(_ request: StackRequest) -> StackReply? {
        let rule = rule { if request == .propose { $0.wasRefused = false } }
        if rule.memory.isDisarmed, request == .stop || request == .join {
            state.withLock { $0.isStopWanted = true }
        }
        switch rule.step(request) {
        // The engine publishes some changes only at its next interval.
        case .wait: _ = shared.parts?.engineClient.refreshStatus()
        case .reply(let reply): return reply
        case .liveset:
            guard let status = rule.status else { break }
            if let shown = state.withLock({ $0.polls.answered(from: status.view, own: status.own) }) {
                _ = shared.parts?.engineClient.request(shown)
            }
            return StackReply(.success, liveset(status, rule.shownMaster))
        case .ask(let request): _ = shared.parts?.engineClient.ask(request)
        case .stop: end(StackService.stopped)
        case .restart:
            kill(getpid(), SIGHUP)
            return StackReply(
                .success,
                "the daemon restarts as soon as that is safe; see 'holdfast status'\n"
            )
        }
        return nil
    }

    private func liveset(_ status: EngineStatus, _ master: HostIndex?) -> String {
        var xml = LivesetXML(status, uuids: xapi.hosts)
        xml.master = master
        xml.expectedInterval = xapi.heartbeatInterval
        xml.statefile = state.withLock { $0.statefile }
        xml.toolstack = health.withLock { $0 }
        xml.checkTimeout = xapi.checkTimeout
        xml.hasAllLists = xapi.hasAllPeerLists
        let carriers = shared.carriers[0]
        xml.isBondDegraded = carriers.count > 1 && carriers.values.contains(false)
        return xml.text
    }

    private func advance(_ rule: StackRule) {
        let disabledAt = state.withLock { state in
            if let rounds = shared.parts?.storage.read() { state.statefile.record(rounds.lastDuration) }
            if rule.isPoolDisabled, state.disabledAt == nil { state.disabledAt = rule.now }
            // Forget the outcome if the host joined just as it gave up; the daemon has then refused to stop.
            if rule.isOnline { state.outcome = nil }
            return state.disabledAt
        }
        let wasOnline = rule.memory.epoch != .zero
        if let disabledAt {
            let isOverdue = rule.now - disabledAt > shared.settings.timing.derived.certainlyDead
            guard rule.memory.isDisarmed, !rule.isPeerBehind || isOverdue else { return }
            let hasFailedToEnable = !wasOnline && rule.status?.view.state == .disabled
            end(hasFailedToEnable ? joinFailure(rule.status) : StackReply.poolDisabled)
        } else if state.withLock({ $0.isStopWanted }) {
            if !rule.isStaying { end(StackService.stopped) }
        } else if rule.status?.phase == .member {
            guard !shared.guests.mayRun else { return }
            shared.withGuests { $0.managerReported(running: true) }
            if let engine = shared.parts?.engineClient { _ = shared.showGuests(to: engine) }
        } else if !wasOnline, !shared.guests.mayHaveInherited {
            if rule.now - shared.startedAt > joinTimeout(rule.status) { end(joinFailure(rule.status)) }
        }
    }

    /// XAPI's timeout, plus the majority lease Tm during the wait for a silent majority, which a new daemon
    /// would begin again.
    private func joinTimeout(_ status: EngineStatus?) -> TimeSpan {
        guard let status else { return xapi.bootTimeout }
        if status.joinObstacle == .waitingForHosts { return xapi.enableTimeout }
        let isForming =
            status.joinObstacle == nil || !status.peers.hosts { $0.majorityWaitEnd != nil }.isEmpty
        return xapi.bootTimeout + (isForming ? shared.settings.timing.majorityLease : .zero)
    }

    private func joinFailure(_ status: EngineStatus?) -> StackReply {
        let code: StackCode =
            switch status?.joinObstacle {
            case .noStatefile: .cannotAccessStatefile
            case .watchdog: .watchdogError
            case .notCertified: .blockedByExclusion
            case .notHeard, .quarantined, .otherIncarnation, .olderVersion: .cannotJoin
            default: status == nil ? .cannotAccessStatefile : .joinTimeout
            }
        let reason = StatusReport(shared.facts()).joinObstacle?.message ?? "see \(Dom0.daemonLog)"
        return StackReply(code, "this host did not join the liveset: \(reason)")
    }

    /// Asks the daemon to stop; the first outcome counts.
    ///
    /// Each call sends a signal, because the daemon forgets a stop that it has refused.
    private func end(_ outcome: StackReply) {
        if state.withLock({ exchange(&$0.outcome, with: $0.outcome ?? outcome) }) == nil {
            log.write(.daemonStopping, .notice, "HA ends on this host: \(outcome.text)")
        }
        kill(getpid(), SIGTERM)
    }
}
