package import DaemonAPI
import PoolModel

/// What the shell must do for a `FenceAgentDecider`, in this order.
package enum AgentOrder: Equatable, Sendable {
    /// Run the program, and report its answer exactly once, at the latest after the agent's timeout.
    case call(AgentCall)
    /// Kill the program of a call.
    case cancel(Int)
    /// Give the proof to the daemon; the order is repeated until the host is certified dead.
    case confirm(ConfirmRemovedOffCommand)
    case log(PoolAlert)
}

/// The calls that are running, and the answers that nobody has taken yet.
struct AgentCalls: Sendable {
    private var count = 0
    private var running: [Int: MonotonicInstant] = [:]
    private var answers: [Int: (answer: AgentAnswer, took: TimeSpan)] = [:]
    /// What the current step has ordered.
    var orders: [AgentOrder] = []

    mutating func start(_ action: AgentCall.Action, _ agent: FenceAgent, now: MonotonicInstant) -> AgentCall {
        count += 1
        running[count] = now
        let call = AgentCall(id: count, agent: agent, action: action)
        orders.append(.call(call))
        return call
    }

    /// Ignores the answer of a cancelled call.
    mutating func ended(_ id: Int, _ answer: AgentAnswer, now: MonotonicInstant) {
        guard let begin = running.removeValue(forKey: id) else { return }
        answers[id] = (answer, now - begin)
    }

    /// Removes the answers of `calls`; nil until all of them have ended.
    mutating func consume(_ calls: [AgentCall]) -> [(answer: AgentAnswer, took: TimeSpan)]? {
        guard calls.allSatisfy({ answers[$0.id] != nil }) else { return nil }
        return calls.compactMap { answers.removeValue(forKey: $0.id) }
    }

    mutating func cancel(_ calls: [AgentCall]) {
        for call in calls {
            answers[call.id] = nil
            if running.removeValue(forKey: call.id) != nil { orders.append(.cancel(call.id)) }
        }
    }

    mutating func log(_ kind: EventKind, _ host: String, _ message: String) {
        orders.append(.log(PoolAlert(kind, host, message)))
    }
}

/// Actions that several agents carry out side by side; each action begins when all have finished the last.
struct AgentSequence: Sendable {
    enum Outcome {
        case running
        case failed(String)
        /// The work is done, with the agents that answered *on* to the last action, and the slowest one's
        /// time for it.
        case done(stillOn: [FenceAgent], took: TimeSpan)
    }

    private let agents: [FenceAgent]
    private var actions: ArraySlice<AgentCall.Action>
    private(set) var calls: [AgentCall] = []

    init(_ actions: [AgentCall.Action], by agents: [FenceAgent]) {
        self.agents = agents
        self.actions = actions[...]
    }

    mutating func advance(_ allCalls: inout AgentCalls, now: MonotonicInstant) -> Outcome {
        guard let results = allCalls.consume(calls) else { return .running }
        let answered = zip(calls, results.map(\.answer))
        let failures = answered.compactMap { call, answer in
            if case .failed(let why) = answer {
                "'\(call.action.rawValue)' of \(call.agent.name) failed: \(why)"
            } else {
                nil
            }
        }
        calls = []
        guard failures.isEmpty else { return .failed(failures.joined(separator: "; ")) }
        guard let action = actions.popFirst() else {
            let stillOn = answered.filter { $0.1 != .power(isOn: false) }.map(\.0.agent)
            return .done(stillOn: stillOn, took: results.map(\.took).max() ?? .zero)
        }
        calls = agents.map { allCalls.start(action, $0, now: now) }
        return .running
    }
}
