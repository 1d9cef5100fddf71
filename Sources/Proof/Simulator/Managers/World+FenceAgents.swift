import DaemonAPI
import LivesetEngine
import ManagerAPI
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
    /// The first level cuts the host's cables, and calls that *off*.
    case cutsCables
}

/// The power switches and the NFS server of a world, and what the managers have said about them.
struct FencingDevices {
    /// How the agents behave, by row; an agent without an entry is honest.
    var manners: [Int: AgentManner] = [:]
    /// Since when an agent keeps a host off, by row.
    var switchedOff: [Int: Int64] = [:]
    var offs: [(host: Int, level: Int)] = []
    /// The hosts whose first level has got new options, which nobody has verified.
    var rewired = HostSet()
    /// The hosts that an operator empties for a verification.
    var verifying = HostSet()
    /// The proofs that have not reached their daemons; nil while none is held back.
    var heldProofs: [(request: OperatorRequest, place: UInt8)]?
    /// The locks that a dead host has left on the disk of a VM, and when its lease ends.
    var staleLocks: [Int: (row: Int, until: Int64)] = [:]
    /// The Ceph clients of emulators that are gone, and until when they are listed as watchers.
    var staleWatchers: [(vm: Int, client: String, until: Int64)] = []
    var cephClientCount = 0
    var alerts: [(name: String, subject: String)] = []
}

/// Fence agents ([DEAD-4]).
extension World {
    private static let agentTimeout = TimeSpan.seconds(2)

    var fenceAgents: [FenceAgent] {
        guard settings.hosts.hasFenceAgents else { return [] }
        return hostNames.enumerated().flatMap { row, name in
            (1...2).map { level in
                var agent = FenceAgent(host: name, program: "/switch\(level)")
                (agent.level, agent.powersOn) = (level, settings.hosts.agentsPowerOn)
                if level == 1, fencing.rewired.contains(HostIndex(row)) { agent.options = ["plug": "new"] }
                return agent
            }
        }
    }

    package func setAgents(of host: Int, _ manner: AgentManner) { fencing.manners[host] = manner }

    /// An operator gives the first level of a host new options, and every manager restarts.
    package func rewireAgent(of row: Int, _ manner: AgentManner) {
        guard settings.hosts.hasFenceAgents else { return }
        fencing.rewired.insert(HostIndex(row))
        for host in hosts + clones where host.manager != nil { restartManager(host) }
        setAgents(of: row, manner)
    }

    /// Runs `holdfast fence verify` for the first level on `asker`; returns whether it passed.
    package func verifyAgent(of row: Int, on asker: Int) -> Bool {
        fencing.verifying.insert(HostIndex(row))
        defer { fencing.verifying.remove(HostIndex(row)) }
        let token = "\(time)"
        requests.requests.append(
            SequenceRequest(
                verifying: hostNames[row],
                row: row,
                levels: [1],
                tester: hostNames[asker],
                token: token
            )
        )
        wakeManagers()
        var outcome: RequestProgress? {
            newestRecord?.sequence.flatMap { $0.request.token == token ? $0.outcome : nil }
        }
        run(atMost: .seconds(60) + convergenceBound * 2) { _ in outcome != nil }
        return outcome?.state == .done
    }

    /// The hosts that an agent was told to switch off, with that agent's level.
    package var agentOffs: [(host: Int, level: Int)] { fencing.offs }

    /// Holds proofs back until `releaseProofs`, as if each manager stood still before it sent one.
    package func holdProofs() { fencing.heldProofs = [] }

    package func releaseProofs() {
        for (proof, place) in fencing.heldProofs.take() ?? [] { _ = request(proof, of: machine(place)) }
    }

    /// Carries out a call, and returns its answer with the time that it takes.
    func runAgent(_ call: AgentCall, on caller: SimulatedHost) -> (AgentAnswer, TimeSpan) {
        guard let named = hostNames.firstIndex(of: call.agent.host) else {
            preconditionFailure("the world has agents only for its hosts")
        }
        var manner = fencing.manners[named] ?? .honest
        if call.agent.level > 1, manner != .fails { manner = .honest }
        let target = manner == .wrongHost ? (named + 1) % hosts.count : named
        let switches = [.honest, .slow, .wrongHost].contains(manner)
        var answer = AgentAnswer.done
        switch call.action {
        case .off:
            fencing.offs.append((named, call.agent.level))
            mark(.fenceAgent)
            if manner == .cutsCables { at(now) { $0.setCables(of: named, areCut: true) } }
            if !caller.view.removed.union(fencing.verifying).contains(HostIndex(named)) {
                broken("DEAD-4", "\(caller.index) switches host \(named) off, which no view has removed")
            }
            // Not within this turn: the switch may be the caller's own.
            if switches { at(now) { $0.switchOff(target) } }
        case .on where manner == .cutsCables: at(now) { $0.setCables(of: named, areCut: false) }
        case .on: if switches { at(now) { $0.switchOn(target) } }
        case .status where manner == .cutsCables: answer = .power(isOn: hosts[named].cable == .healthy)
        case .status where manner == .lies && fencing.verifying.contains(HostIndex(named)):
            // The agent has the outlet of a machine outside the pool.
            answer = .power(isOn: !fencing.offs.contains { $0.host == named })
        case .status: answer = .power(isOn: manner != .lies && (hasPower(target) || hasClone(target)))
        case .monitor, .metadata: break
        }
        return switch manner {
        case .hangs: (.failed("no answer"), World.agentTimeout)
        case .slow: (answer, World.agentTimeout)
        case .fails: (.failed("its device cannot be reached"), .milliseconds(50))
        case .honest, .lies, .wrongHost, .cutsCables: (answer, .milliseconds(50))
        }
    }

    private func setCables(of row: Int, areCut: Bool) {
        if areCut { cutStorage(of: row) } else { healStorage(of: row) }
        if areCut { silenceNetwork(of: row) } else { healNetwork(of: row) }
    }

    /// Switches off a host and its clones; an agent that spared the machine with the host's incarnation would
    /// lie.
    private func switchOff(_ row: Int) {
        removeClones(of: HostSet(HostIndex(row)))
        guard hosts[row].hasPower else { return }
        losePower(hosts[row])
        let since = time
        fencing.switchedOff[row] = since
        // A person switches on what the agents leave off.
        at(now + settings.timing.certainlyDead) {
            if $0.fencing.switchedOff[row] == since, !$0.fencing.verifying.contains(HostIndex(row)) {
                $0.switchOn(row)
            }
        }
    }

    /// Switches a host on, unless its plug is pulled.
    private func switchOn(_ row: Int) {
        if fencing.switchedOff.removeValue(forKey: row) != nil { givePower(hosts[row]) }
    }
}
