import Config
import Control
import DaemonAPI
import LinuxPlatform
import Logging
import ManagerAPI
import ManagerCore
import ManagerRuntime
import PoolModel
import Synchronization

/// Carries out the orders of the `FenceAgentDecider`, on its own thread and one more for each call.
///
/// The manager's loop never waits for it.
final class FenceAgentRunner: Sendable {
    private struct State {
        var decider: FenceAgentDecider
        var orders: [AgentOrder] = []
        /// The calls that run and were not cancelled.
        var wanted: Set<Int> = []
        /// The thread of each call, until it is joined.
        var threads: [Int: PlatformThread] = [:]
        /// The calls whose threads are about to exit.
        var ended: [Int] = []

        mutating func step(_ event: FenceAgentDecider.Event) {
            decider.step(event, now: BootClock().now(), into: &orders)
        }
    }

    private let state: Mutex<State>
    private let settings: DaemonSettings
    private let shared: ManagerSharedState
    private let log: Logger
    private let waker: Waker
    private let trustFile: OwnFile

    /// How often the daemon is asked while a host is in doubt.
    private static let busyInterval = TimeSpan.milliseconds(100)
    /// Nothing of the manager's own environment reaches an agent.
    private static let environment = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"]

    init(settings: DaemonSettings, shared: ManagerSharedState, log: Logger) throws(SystemError) {
        (self.settings, self.shared, self.log) = (settings, shared, log)
        waker = try Waker()
        trustFile = OwnFile(
            directory: settings.paths.stateDirectory,
            name: "fence-agents",
            kind: "holdfast-fence-agents 1"
        )
        let fencing = settings.fencing
        var first = State(
            decider: FenceAgentDecider(agents: fencing.agents, checkInterval: fencing.agentCheckInterval)
        )
        do throws(OwnFileError) {
            let counters = (try trustFile.read() ?? [:]).compactMapValues { Int($0) }
            first.step(.trustSeen(AgentTrust(counters: counters)))
        } catch {
            log.warning(
                "\(trustFile.path) cannot be read; the other hosts tell this one which fence agents lied"
            )
        }
        state = Mutex(first)
    }

    /// What this host reports about agents that lied; nil if none ever did.
    var trust: AgentTrust? { state.withLock { $0.decider.trust.counters.isEmpty ? nil : $0.decider.trust } }

    /// Starts its thread, if there are agents.
    func start(report: @escaping @Sendable (RecoveryNotice) -> Void) throws(SystemError) {
        guard !settings.fencing.agents.isEmpty else { return }
        _ = try PlatformThread.start(name: "hf-agents") { self.run(report) }
    }

    /// Adds `fence-list` and `fence-test`.
    func addCommands(to router: inout AdminRouter) {
        router.on(FenceListCommand.self) { _, _ throws(AdminFailure) in self.report }
        router.on(FenceTestCommand.self) { command, _ throws(AdminFailure) in try self.test(command) }
    }

    var report: FenceListReport { state.withLock { $0.decider.report(now: BootClock().now()) } }

    private func test(_ command: FenceTestCommand) throws(AdminFailure) -> FenceListReport {
        guard settings.fencing.agents.contains(where: { $0.host == command.host }) else {
            throw AdminFailure(
                .unknownHost,
                "no [[fencing.agent]] has host = \"\(command.host)\"; 'holdfast fence list' shows the agents"
            )
        }
        guard command.host != settings.host.name else {
            throw AdminFailure(
                .wrongHost,
                "a host never runs its own fence agents; run the test on another host"
            )
        }
        do throws(AdminClientError) {
            _ = try AdminClient(path: settings.paths.daemonSocket, timeout: .seconds(2)).call(LivesCommand())
        } catch {
            throw AdminFailure(
                .notReady,
                "no agent runs unless the daemon reports the pool's hosts: \(error)"
            )
        }
        state.withLock { $0.step(.testAsked(host: command.host, trustsAgain: command.trustsAgain)) }
        waker.wake()
        return FenceListReport(levels: report.levels.filter { $0.host == command.host })
    }

    private func run(_ report: (RecoveryNotice) -> Void) {
        let clock = BootClock()
        let daemon = AdminClient(path: settings.paths.daemonSocket, timeout: .seconds(2))
        var saved = trust
        while true {
            let reported = shared.view.core?.payloads.values.compactMap { $0.report.facts?.agentTrust } ?? []
            let lives = try? daemon.call(LivesCommand())
            let (orders, isBusy) = state.withLock { state in
                for other in reported { state.step(.trustSeen(other)) }
                if let lives { state.step(.livesSeen(lives)) }
                defer { state.orders = [] }
                return (state.orders, state.decider.isBusy)
            }
            for order in orders { carryOut(order, daemon, report) }
            joinEnded()
            if let present = trust, present != saved {
                save(present)
                saved = present
            }
            let isUrgent = isBusy || lives?.isUnsettled(at: clock.now()) == true
            _ = waker.wait(until: clock.now() + (isUrgent ? FenceAgentRunner.busyInterval : .seconds(1)))
        }
    }

    private func carryOut(_ order: AgentOrder, _ daemon: AdminClient, _ report: (RecoveryNotice) -> Void) {
        switch order {
        case .call(let call): begin(call)
        case .cancel(let id): state.withLock { _ = $0.wanted.remove(id) }
        case .confirm(let proof):
            do throws(AdminClientError) { _ = try daemon.call(proof) } catch {
                log.info("the daemon did not take the proof that \(proof.host) is off: \(error)")
            }
        case .log(let notice): report(notice)
        }
    }

    private func begin(_ call: AgentCall) {
        if call.action == .off || call.action == .on {
            log.notice("\(call.agent.name) is asked to switch \(call.agent.host) \(call.action.rawValue)")
        }
        state.withLock { _ = $0.wanted.insert(call.id) }
        do throws(SystemError) {
            let thread = try PlatformThread.start(name: "hf-agent") { self.end(call, self.answer(to: call)) }
            state.withLock { $0.threads[call.id] = thread }
        } catch {
            end(call, .failed("\(error)"))
        }
    }

    private func end(_ call: AgentCall, _ answer: AgentAnswer) {
        state.withLock { state in
            state.wanted.remove(call.id)
            state.ended.append(call.id)
            state.step(.callEnded(call.id, answer))
        }
        waker.wake()
    }

    private func joinEnded() {
        let threads = state.withLock { state in
            defer { state.ended = [] }
            return state.ended.compactMap { state.threads.removeValue(forKey: $0) }
        }
        for thread in threads { thread.join() }
    }

    private func answer(to call: AgentCall) -> AgentAnswer {
        do {
            let secrets = try call.agent.readSecrets()
            let run = try ProgramRun(
                call.agent.program,
                input: call.input(secrets: secrets),
                environment: FenceAgentRunner.environment,
                deadline: BootClock().now() + call.agent.timeout
            ) { self.state.withLock { $0.wanted.contains(call.id) } }
            return switch run.ending {
            case .exited(let status): call.answer(status: status, output: run.output, secrets: secrets)
            case .signalled(let signal): .failed("it was ended by signal \(signal)")
            case nil: .failed("no answer within \(call.agent.timeout)")
            }
        } catch {
            return .failed("\(error)".split(whereSeparator: \.isWhitespace).joined(separator: " "))
        }
    }

    private func save(_ trust: AgentTrust) {
        do throws(OwnFileError) {
            try trustFile.write(trust.counters.sorted { $0.key < $1.key }.map { ($0.key, "\($0.value)") })
        } catch {
            log.warning(
                "\(trustFile.path) cannot be written; only the other hosts remember which agents lied"
            )
        }
    }
}
