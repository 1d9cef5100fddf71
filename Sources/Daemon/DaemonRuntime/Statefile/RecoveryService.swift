import Config
import Control
import DaemonAPI
import DaemonRules
import Glibc
import LinuxPlatform
import LivesetEngine
import MessageAuthentication
import NodeRuntime
import PoolChange
import PoolModel
import Statefile
import StatefileLayout
import Synchronization

/// This host's part in `pool recover`, on a thread that never touches the pool's statefile.
///
/// The service also remembers the newest view, and asks the peers for the pool while this host is no member.
final class RecoveryService: Sendable {
    private struct State {
        var memory: StatefileMemory
        var hasFailedToStore = false
        /// True from the moment that this run may start an engine.
        var hasEngine = false
        /// The newest order, and the result of its probe: nil while that runs, empty after a success.
        var order: RecoveryOrder?
        var probe: String?
        /// When a command last sent or repeated an order.
        var orderedAt = MonotonicInstant.distantPast
        /// Since when the probe waits for a system call on the former statefile.
        var hangsSince: MonotonicInstant?
        var askedAt = MonotonicInstant.distantPast
        /// Whether a host of the pool has answered in this run, and whether one was a member last time.
        var peers = (haveAnswered: false, areWorking: false)
        /// An unconfirmed recovery that was heard of since the last turn, and whether any was logged.
        var unconfirmed: RecoveryOrder?
        var hasLoggedUnconfirmed = false

        /// Whether a command that may still run has told this host to abandon its statefile.
        var obeysCommand: Bool {
            guard let order, order.attempt != 0, order.step != .survey else { return false }
            return BootClock().now() < orderedAt + RecoveryService.commandSilence
        }
    }

    /// How long after a command's last order a host ignores its peers' recoveries.
    ///
    /// The command may have lost to another one. Safety does not depend on the wait: a restart ends it too.
    private static let commandSilence = TimeSpan.seconds(10)

    /// How often a recovered host tells the hosts that it was recovered without ([RECOVER-4]).
    static let noticeInterval = TimeSpan.milliseconds(400)
    /// How long a booting host waits for such a notice.
    static let noticeWait = noticeInterval * 8

    let mailbox: RecoveryMailbox
    private let shared: DaemonSharedState
    private let log: DaemonLog
    private let returns: ReturnStore
    private let boot: BootID
    private let state: Mutex<State>

    /// Starts the thread, which lives as long as the process; nil under XAPI.
    init?(_ shared: DaemonSharedState, log: DaemonLog, returns: ReturnStore, boot: BootID)
        throws(SystemError)
    {
        let settings = shared.settings
        guard settings.pool != nil else { return nil }
        mailbox = try RecoveryMailbox()
        self.shared = shared
        self.log = log
        self.returns = returns
        self.boot = boot
        state = Mutex(State(memory: settings.configurations.memory(of: settings.hostIdentity)))
        _ = try PlatformThread.start(name: "hf-recovery", stackByteCount: 2 << 20) { [self] in
            while true { _ = mailbox.waker.wait(until: BootClock().now() + turn()) }
        }
    }

    var memory: StatefileMemory { state.withLock { $0.memory } }

    /// Whether a host of the pool has answered this run's questions.
    var hasHeardPeer: Bool { state.withLock { $0.peers.haveAnswered } }

    /// Whether the engine may still wait for that answer.
    private var isBooting: Bool {
        !hasHeardPeer && BootClock().now() < shared.startedAt + RecoveryService.noticeWait
    }

    /// Whether this run may start an engine: it has not abandoned the statefile that it found.
    func permitsEngine() -> Bool {
        guard let pool = shared.settings.pool else { return true }
        return state.withLock { state in
            state.hasEngine = state.memory.pending(for: pool) == nil
            return state.hasEngine
        }
    }

    /// Returns how long the thread may sleep.
    private func turn() -> TimeSpan {
        guard let pool = shared.settings.pool else { return .seconds(3600) }
        // The start of the engine reports a key file that cannot be read.
        guard let keys = try? shared.hostKeys() else { return .seconds(1) }
        let status = shared.parts?.engine.status.read()
        var answer = RecoveryAnswer(of: pool, statefile: shared.settings.statefile.path)
        answer.isWorking = status?.isMember == true && status?.isStorageLive == true
        answer.isIsolated = status?.isolatedSince != nil
        switch RecoveryDatagram.decode(mailbox.consume(), in: pool) {
        case (.some, .order(let order))? where order.count > pool.recoveryCount: accept(order)
        case (let sender, .answer(let notice))?: respond(to: notice, from: sender, pool)
        default: break
        }
        let notifies =
            memory.pending(for: pool) == nil
            && (pool.recovery?.off ?? []).contains { row in
                pool.hosts.contains { $0.row == row }
                    && status?.view.members.contains(HostIndex(row)) == false
            }
        if status?.isMember != true || status?.view.members.count != pool.hosts.count {
            askPeers(pool, keys, notice: notifies ? answer : nil)
        }
        var next = memory
        next.recordBytes = shared.parts?.header.geometry.poolCopyBytes ?? next.recordBytes
        if let status { next.record(status, rows: pool.rowsUsed) }
        let (order, probe) = state.withLock { state in
            let hangs = state.hangsSince.map { BootClock().now() - $0 > ToolTimeouts.span } == true
            return (state.order, state.probe ?? (hangs ? RecoveryService.hang : nil))
        }
        if let order, order.step >= .abandon { next.order = order }
        next.unconfirmed = unconfirmedRecovery(pool)
        let failure = remember(next)
        // An engine that has started meanwhile must end before it forms the former pool.
        if memory.unconfirmed != nil, memory.pending(for: pool) == nil, state.withLock({ $0.hasEngine }) {
            kill(getpid(), SIGTERM)
        }
        if let pending = memory.pending(for: pool) {
            answer.attempt = pending.attempt
            answer.done = act(on: pending, status)
            answer.hasAbandoned = true
            // Report the wait only if a command caused it, not if this host merely follows its peers.
            shared.set(awaitedStatefile: pending.attempt == 0 ? nil : pending.address)
        }
        if let order, order.step == .survey {
            answer.attempt = order.attempt
            answer.done = probe == nil ? nil : .survey
        }
        answer.epoch = next.epoch
        answer.numbers = next.numbers
        answer.recordBytes = next.recordBytes
        if answer.attempt != nil || order != nil {
            answer.heldNumber = heldNumber
            answer.obstacle = failure ?? obstacle(probe, holdsNumber: answer.heldNumber > 0)
        }
        mailbox.publish(answer, from: shared.settings.hostIdentity, keys)
        if notifies || isBooting || answer.hasAbandoned || order != nil && probe == nil {
            return .milliseconds(200)
        }
        return .seconds(answer.isWorking ? 5 : 1)
    }

    /// The unconfirmed recovery that keeps this host out from now on; nil if there is none ([RECOVER-5]).
    private func unconfirmedRecovery(_ pool: PoolConfiguration) -> RecoveryOrder? {
        let (heard, peers) = state.withLock { ($0.unconfirmed.take(), $0.peers) }
        let isCleared = shared.isUnconfirmedRecoveryCleared.exchange(false, ordering: .acquiringAndReleasing)
        guard let order = heard ?? (isCleared ? nil : memory.unconfirmed(for: pool)) else { return nil }
        guard peers.areWorking || heldNumber > 0 else { return memory.unconfirmed(for: pool) ?? order }
        if heard != nil, !state.withLock({ exchange(&$0.hasLoggedUnconfirmed, with: true) }) {
            let text =
                StatefileSearch.unconfirmed(order) + " This pool goes on; find that host, and switch it off"
            log.write(.weakenedSafety, .error, text, ["REASON": "recovery"])
        }
        return nil
    }

    private var heldNumber: UInt32 {
        let record = try? IncarnationFile(directory: shared.settings.paths.stateDirectory).readBound()?.record
        return record.flatMap { $0.boot == boot && $0.mark == .held ? $0.number.rawValue : nil } ?? 0
    }

    private func obstacle(_ probe: String?, holdsNumber: Bool) -> String? {
        if let probe, !probe.isEmpty { return String(probe.prefix(300)) }
        return shared.guests.mayRun && !holdsNumber
            ? "it is outside the pool, and still runs VMs; stop them" : nil
    }

    private func accept(_ order: RecoveryOrder) {
        let isNew = state.withLock { state in
            state.orderedAt = BootClock().now()
            guard let known = state.order, known.attempt == order.attempt else {
                state.order = order
                state.probe = nil
                return true
            }
            state.order?.step = max(known.step, order.step)
            return false
        }
        guard isNew, order.step == .survey else { return }
        // Probe on a separate thread: the new place may hang, and a later command may name another one.
        _ = try? PlatformThread.start(name: "hf-probe", stackByteCount: 2 << 20) { [self] in
            var source = shared.settings.statefile.source
            if source.address.path != nil {
                state.withLock { $0.hangsSince = BootClock().now() }
                RecoveryService.touch(source)
                state.withLock { $0.hangsSince = nil }
            }
            var result = "this version does not know the address"
            if let address = try? StatefileAddress(order.address) {
                source.address = address
                result = source.obstacleToFormatting() ?? ""
            }
            state.withLock { [result] in if $0.order?.attempt == order.attempt { $0.probe = result } }
            mailbox.waker.wake()
        }
    }

    /// Reads from a statefile; it does not matter whether that fails, as long as it returns.
    private static func touch(_ source: StatefileSource) {
        guard var device = try? source.device(for: StatefileUse(.read, .tool)) else { return }
        _ = try? device.open(until: ToolTimeouts.deadline)
        _ = try? device.recognise(until: ToolTimeouts.deadline)
    }

    /// The message for a hanging system call, which would keep the daemon from restarting.
    private static let hang =
        "requests to its former statefile hang; make them fail, with"
        + " 'multipathd disablequeueing map MAP' or"
        + " 'umount -f'"

    /// Makes `next` durable, or returns why that is impossible.
    private func remember(_ next: StatefileMemory) -> String? {
        let (former, settings) = (memory, shared.settings)
        guard next != former else { return nil }
        do throws(SystemError) { try settings.configurations.remember(next, of: settings.hostIdentity) } catch
        {
            if !state.withLock({ exchange(&$0.hasFailedToStore, with: true) }) {
                let text = "\(error): this host may not notice a restored statefile; repair that file system"
                log.write(.weakenedSafety, .warning, text)
            }
            return "\(error); repair that file system"
        }
        state.withLock { ($0.memory, $0.hasFailedToStore) = (next, false) }
        guard let order = next.order, order.attempt != former.order?.attempt else { return nil }
        // Clear the failure history, because the lost statefile has caused the resets in it.
        returns.clear()
        let text =
            "the pool gets a new statefile at \(order.address): this host never uses its former statefile again"
        log.write(.statefileMove, .warning, text)
        return nil
    }

    /// Returns the step that is complete.
    private func act(on order: RecoveryOrder, _ status: EngineStatus?) -> RecoveryOrder.Step? {
        let (parts, hasEngine) = (shared.parts, state.withLock { $0.hasEngine })
        // An engine that has just started has no status yet.
        if hasEngine, status == nil { return nil }
        if order.attempt == 0, let parts, let status, status.isMember {
            // Fence this host: it has formed a pool of its own on the former statefile, and the others run
            // its VMs.
            _ = parts.engineClient.request(.fence(status.own))
            return nil
        }
        switch RecoveryRule.action(at: order.step, status, isArmed: parts?.fence.phase.isDisarmed == false) {
        case .ask(let request): _ = parts?.engineClient.request(request)
        case .restart: kill(getpid(), SIGTERM)
        case .done(let step): return step
        }
        return nil
    }

    /// Asks the peers whether the pool was recovered without this host, or this host without the pool.
    private func askPeers(_ pool: PoolConfiguration, _ keys: HostKeys, notice: RecoveryAnswer?) {
        let now = BootClock().now()
        let pause = notice == nil && !isBooting ? .seconds(2) : RecoveryService.noticeInterval
        let isDue = state.withLock { state in
            guard now - state.askedAt >= pause, !state.obeysCommand else { return false }
            state.askedAt = now
            return true
        }
        let settings = shared.settings
        guard isDue,
            var call = try? RecoveryCall(
                settings.endpoints(pool.names),
                in: pool,
                from: settings.hostIdentity,
                keys
            )
        else { return }
        call.ask(notice.map { .answer($0) })
        let answers = pool.hosts.compactMap { host in call.answers[host.row].map { (host: host, answer: $0) }
        }
        let working = answers.filter(\.answer.isWorking)
        shared.set(workingHosts: working.map(\.host.name))
        state.withLock { $0.peers.areWorking = !working.isEmpty }
        // A host that does not work may itself look at a former address.
        if !(working + answers).contains(where: { respond(to: $0.answer, from: $0.host, pool) }) {
            if let unsigned = call.unsigned { respond(to: unsigned, from: nil, pool) }
            // Only a peer without a later recovery ends the wait of a booting host.
            state.withLock { $0.peers.haveAnswered = !answers.isEmpty && $0.unconfirmed == nil }
        }
    }

    /// Gives way if the answer tells of a later recovery, and returns whether it does.
    @discardableResult
    private func respond(to answer: RecoveryAnswer, from sender: PoolHost?, _ pool: PoolConfiguration) -> Bool
    {
        switch RecoveryRule.response(to: answer, from: sender, pool, memory) {
        case nil: return false
        case .abandon(let order): state.withLock { if !$0.obeysCommand { $0.order = order } }
        case .stayOut(let order): state.withLock { $0.unconfirmed = order }
        }
        return true
    }
}
