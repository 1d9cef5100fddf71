import DaemonAPI
import DaemonRules
import LivesetEngine
import ManagerCore
import PoolModel
import Simulator

/// The shipped `FenceAgentDecider` on every host of a world, with two levels of power switches for each.
final class SimulatedAgents {
    /// How the switches of one level behave.
    enum Manner: CaseIterable {
        case honest
        /// It never answers.
        case hangs
        /// It switches at once, and answers just before its timeout.
        case late
        /// It switches nothing, and always says *off*.
        case lies
        /// It switches the next host, and tells the truth about that one.
        case wrongHost
    }

    private struct Call {
        let call: AgentCall
        let caller: Int
        let answer: AgentAnswer
        let dueAt: TimeSpan
    }

    /// The manner of each host's first level; the second level is honest.
    var manners: [Manner]
    /// Proofs do not reach the daemon, as if the manager stood still just before it sent them.
    var holdsProofs = false
    private(set) var notices: [RecoveryNotice] = []
    /// The hosts that an agent was told to switch off, with that agent's level.
    private(set) var offs: [(host: Int, level: Int)] = []
    private let world: World
    private let stage: Stage
    private let names: [String]
    private let fresh: FenceAgentDecider
    private var deciders: [FenceAgentDecider]
    private var calls: [Call] = []
    private var proofs: [(proof: ConfirmRemovedOffCommand, caller: Int)] = []

    private static let timeout = TimeSpan.seconds(2)

    init(_ world: World, _ stage: Stage, powersOn: Bool = false) {
        let names = world.all.map { "lab\($0.row + 1)" }
        let agents = names.flatMap { name in
            (1...2).map { level in
                var agent = FenceAgent(host: name, program: "/switch\(level)")
                (agent.level, agent.powersOn) = (level, powersOn)
                return agent
            }
        }
        let fresh = FenceAgentDecider(agents: agents, checkInterval: .seconds(3600), mutation: stage.mutation)
        (self.world, self.stage, self.names, self.fresh) = (world, stage, names, fresh)
        (deciders, manners) = (names.map { _ in fresh }, names.map { _ in .honest })
        run(for: .seconds(12))
    }

    /// Runs the world and the deciders for `length`, or until `isDone`.
    func run(for length: TimeSpan, until isDone: () -> Bool = { false }) {
        let end = world.now + length
        while world.now < end, stage.keeps(world), !isDone() {
            for host in names.indices { turn(host) }
            for (proof, caller) in proofs where !holdsProofs {
                let host = HostIndex(row(proof.host))
                world.request(.confirmRemovedOff(host, removedIn: Epoch(proof.removedIn)), of: caller)
            }
            if !holdsProofs { proofs = [] }
            world.run(for: .milliseconds(100))
        }
    }

    private func row(_ name: String) -> Int { names.firstIndex(of: name) ?? 0 }

    private func turn(_ host: Int) {
        guard world.isUp(host) else {
            deciders[host] = fresh
            return calls.removeAll { $0.caller == host }
        }
        guard let status = world.status(of: host) else { return }
        let isDue = { [world] (call: Call) in call.caller == host && call.dueAt <= world.now }
        var events = calls.filter(isDue).map { FenceAgentDecider.Event.callEnded($0.call.id, $0.answer) }
        calls.removeAll(where: isDue)
        events +=
            deciders.map { .trustSeen($0.trust) } + [.livesSeen(IncarnationsReport(status, hosts: names))]
        var orders: [AgentOrder] = []
        for event in events { deciders[host].step(event, now: status.takenAt, into: &orders) }
        for order in orders {
            switch order {
            case .call(let call): begin(call, by: host)
            case .cancel(let id): calls.removeAll { $0.caller == host && $0.call.id == id }
            case .confirm(let proof): proofs.append((proof, host))
            case .log(let notice): notices.append(notice)
            }
        }
    }

    private func begin(_ call: AgentCall, by caller: Int) {
        let named = row(call.agent.host)
        let manner = call.agent.level == 1 ? manners[named] : .honest
        let target = manner == .wrongHost ? (named + 1) % names.count : named
        let switches = manner != .lies && manner != .hangs
        var answer = AgentAnswer.done
        switch call.action {
        case .off:
            offs.append((named, call.agent.level))
            let isRemoved = world.view(of: caller).removed.contains(HostIndex(named))
            stage.expect(isRemoved, "a view removed the host before its agent ran [DEAD-4]", in: world)
            if switches { world.powerOff(target) }
        case .on: if switches { world.powerOn(target) }
        case .status: answer = .power(isOn: manner != .lies && world.hasPower(target))
        case .monitor, .metadata: break
        }
        let isSlow = manner == .hangs || manner == .late
        let dueAt = world.now + (isSlow ? SimulatedAgents.timeout : .zero)
        if manner == .hangs { answer = .failed("no answer") }
        calls.append(Call(call: call, caller: caller, answer: answer, dueAt: dueAt))
    }
}
