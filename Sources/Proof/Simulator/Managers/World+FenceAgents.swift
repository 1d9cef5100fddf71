import DaemonAPI
import LivesetEngine
import ManagerCore
import PoolModel

/// How the two levels of a host's fence agents behave.
package enum AgentManner: CaseIterable, Sendable {
    case honest
    /// The first level never answers.
    case hangs
    /// The first level switches at once, and answers just before its timeout.
    case slow
    /// Both levels fail at once.
    case fails
    /// The first level switches nothing, and always says *off*.
    case lies
    /// The first level switches the next host, and tells the truth about that one.
    case wrongHost
}

/// The power switches and the NFS server of a world, and what the managers have said about them.
struct RecoveryDevices {
    /// By row; an agent without an entry is honest.
    var manners: [Int: AgentManner] = [:]
    /// Since when an agent keeps a host off, by row.
    var switchedOff: [Int: Int64] = [:]
    var offs: [(host: Int, level: Int)] = []
    /// The proofs that have not reached their daemons; nil while none is held back.
    var heldProofs: [(request: OperatorRequest, place: UInt8)]?
    /// The locks that a dead host has left on the disk of a VM, and when its lease ends.
    var staleLocks: [Int: (row: Int, until: Int64)] = [:]
    var alerts: [(name: String, subject: String)] = []
}

/// Fence agents ([DEAD-4]).
extension World {
    private static let agentTimeout = TimeSpan.seconds(2)

    var fenceAgents: [FenceAgent] {
        guard settings.hosts.hasFenceAgents else { return [] }
        return hostNames.flatMap { name in
            (1...2).map { level in
                var agent = FenceAgent(host: name, program: "/switch\(level)")
                (agent.level, agent.powersOn) = (level, settings.hosts.agentsPowerOn)
                return agent
            }
        }
    }

    package func setAgents(of host: Int, _ manner: AgentManner) { recovery.manners[host] = manner }

    /// The hosts that an agent was told to switch off, with that agent's level.
    package var agentOffs: [(host: Int, level: Int)] { recovery.offs }

    /// Holds proofs back until `releaseProofs`, as if each manager stood still before it sent one.
    package func holdProofs() { recovery.heldProofs = [] }

    package func releaseProofs() {
        for (proof, place) in recovery.heldProofs.take() ?? [] { _ = request(proof, of: machine(place)) }
    }

    /// Carries out a call, and returns its answer with the time that it takes.
    func runAgent(_ call: AgentCall, on caller: SimulatedHost) -> (AgentAnswer, TimeSpan) {
        guard let named = hostNames.firstIndex(of: call.agent.host) else {
            preconditionFailure("the world has agents only for its hosts")
        }
        var manner = recovery.manners[named] ?? .honest
        if call.agent.level > 1, manner != .fails { manner = .honest }
        let target = manner == .wrongHost ? (named + 1) % hosts.count : named
        let switches = [.honest, .slow, .wrongHost].contains(manner)
        var answer = AgentAnswer.done
        switch call.action {
        case .off:
            recovery.offs.append((named, call.agent.level))
            mark(.fenceAgent)
            if !caller.view.removed.contains(HostIndex(named)) {
                broken("DEAD-4", "\(caller.index) switches host \(named) off, which no view has removed")
            }
            // Not within this turn: the switch may be the caller's own.
            if switches { at(now) { $0.switchOff(target) } }
        case .on: if switches { at(now) { $0.switchOn(target) } }
        case .status: answer = .power(isOn: manner != .lies && (hasPower(target) || hasClone(target)))
        case .monitor, .metadata: break
        }
        return switch manner {
        case .hangs: (.failed("no answer"), World.agentTimeout)
        case .slow: (answer, World.agentTimeout)
        case .fails: (.failed("its device cannot be reached"), .milliseconds(50))
        case .honest, .lies, .wrongHost: (answer, .milliseconds(50))
        }
    }

    /// An agent that spared the machine which has the host's life would lie, so it ends the clones too.
    private func switchOff(_ row: Int) {
        removeClones(of: HostSet(HostIndex(row)))
        guard hosts[row].hasPower else { return }
        losePower(hosts[row])
        let since = time
        recovery.switchedOff[row] = since
        // A person switches on what the agents leave off.
        at(now + settings.timing.certainlyDead) {
            if $0.recovery.switchedOff[row] == since { $0.switchOn(row) }
        }
    }

    /// A switch does not help a host whose plug is pulled.
    private func switchOn(_ row: Int) {
        if recovery.switchedOff.removeValue(forKey: row) != nil { givePower(hosts[row]) }
    }
}
