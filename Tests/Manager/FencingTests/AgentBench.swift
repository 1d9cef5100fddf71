import DaemonAPI
import ManagerAPI
import ManagerCore
import PoolModel

/// A decider on lab1, the master of three hosts with the profile `default`, and the reports that it gets.
struct AgentBench {
    var decider: FenceAgentDecider
    var incarnations = IncarnationsReport()
    var now = MonotonicInstant(nanoseconds: 1_000_000_000_000)
    /// The rows that show signs of life.
    var living: Set = [1, 2]
    var hasStorage = true
    private(set) var orders: [AgentOrder] = []
    /// The calls that have no answer yet.
    private(set) var calls: [AgentCall] = []

    static func agent(_ name: String, of host: String = "lab2", level: Int = 1, on: Bool = false)
        -> FenceAgent
    {
        var agent = FenceAgent(host: host, program: "/usr/sbin/" + name)
        (agent.level, agent.powersOn) = (level, on)
        return agent
    }

    init(_ agents: [FenceAgent], isVerified: Bool = true) {
        decider = FenceAgentDecider(agents: agents, checkInterval: .seconds(3600))
        var trust = AgentTrust()
        for level in FenceLevel.all(of: agents) { trust.set(level.proofID, isVerified: isVerified) }
        decider.step(.trustSeen(trust), now: now, into: &orders)
        (incarnations.own, incarnations.master, incarnations.isActive) = ("lab1", "lab1", true)
        (incarnations.networkTimeoutMilliseconds, incarnations.storageTimeoutMilliseconds) = (5000, 3000)
        incarnations.hosts = (0..<3).map { row in
            var host = IncarnationsReport.Host(name: "lab\(row + 1)", row: row)
            (host.number, host.newestNumber, host.isMember, host.phase, host.isHeard) = (
                4, 4, true, .member, true
            )
            return host
        }
    }

    var proofs: [ConfirmRemovedOffCommand] {
        orders.compactMap { if case .confirm(let proof) = $0 { proof } else { nil } }
    }
    var notices: [EventKind] {
        orders.compactMap { if case .log(let notice) = $0 { notice.kind } else { nil } }
    }
    /// The open calls, as `off ipmi`.
    var open: [String] { calls.map { "\($0.action.rawValue) \($0.agent.name)" } }
    var states: [FenceListReport.Level.State] { decider.report(now: now).levels.map(\.state) }

    mutating func step(_ event: FenceAgentDecider.Event) {
        var new: [AgentOrder] = []
        decider.step(event, now: now, into: &new)
        orders += new
        for order in new {
            if case .call(let call) = order { calls.append(call) }
            if case .cancel(let id) = order { calls.removeAll { $0.id == id } }
        }
    }

    /// Lets time pass, with a report every half second.
    mutating func pass(_ seconds: Double = 0.5) {
        for _ in 0..<Int(seconds * 2) {
            now = now + .milliseconds(500)
            if hasStorage { incarnations.lastRoundNanoseconds = now.nanoseconds - 1 }
            for row in living { incarnations.hosts[row].lastSignNanoseconds = now.nanoseconds }
            step(.incarnationsSeen(incarnations))
        }
    }

    /// Answers the open calls in order, then gives the next report.
    mutating func answer(_ answers: AgentAnswer...) {
        for answer in answers where !calls.isEmpty { step(.callEnded(calls.removeFirst().id, answer)) }
        pass()
    }

    /// A host has been silent for Tn, and view 7 removes it.
    mutating func lose(_ row: Int = 1, _ reason: RemovalWord = .silent) {
        living.remove(row)
        incarnations.hosts[row].lastSignNanoseconds = (now - .seconds(5)).nanoseconds
        (incarnations.hosts[row].isMember, incarnations.hosts[row].isHeard) = (false, false)
        (incarnations.hosts[row].reason, incarnations.hosts[row].removedIn) = (reason, 7)
    }

    /// Plays a successful *off* and *status* of one agent, and one more round.
    mutating func confirmOff() {
        answer(.done)
        answer(.power(isOn: false))
        pass()
    }

    /// Plays a check of one agent that ends with this power state.
    mutating func passCheck(isOn: Bool = true) {
        answer(.done)
        answer(.done)
        answer(.power(isOn: isOn))
    }
}
