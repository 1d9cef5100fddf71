import LivesetEngine
import ManagerCore
import PoolModel
import Simulator

/// Fence agents ([DEAD-4]).
extension Template {
    static let agents: [Template] = [
        Template("power-proof", "agents prove a host off long before D, also if it was master") { stage in
            guard let world = stage.pool(hosts: 3, .standard) else { return }
            let agents = SimulatedAgents(world, stage, powersOn: true)
            let victim = Int(stage.chance.below(3))
            if stage.chance.oneIn(2) { agents.manners[victim] = .hangs }
            world.cutStorage(of: victim)
            world.silenceNetwork(of: victim)
            agents.run(for: world.settings.timing.certainlyDead / 2 + .seconds(2))
            let clause = world.certificates.first?.clause
            stage.expect(clause == .confirmedOff, "its agents prove it dead", in: world)
            agents.run(for: .seconds(3))
            stage.expect(world.hasPower(victim), "it is switched on again", in: world)
            stage.mend(world)
        },
        Template("agents-in-a-hold", "no agent runs while the whole network is gone") { stage in
            guard let world = stage.pool(hosts: 3) else { return }
            let agents = SimulatedAgents(world, stage)
            world.cutAllNetwork(carrierGone: stage.chance.oneIn(2))
            agents.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(agents.offs.isEmpty, "no host is switched off", in: world)
            stage.mend(world)
        },
        Template("agents-spare-unguarded", "no agent runs for a host after its emergency disable") { stage in
            guard let world = stage.pool(hosts: 3) else { return }
            let agents = SimulatedAgents(world, stage)
            world.cutStorage(of: 1)
            agents.run(for: .seconds(1))
            world.request(.emergencyDisable, of: 1)
            agents.run(for: .seconds(4))
            world.silenceNetwork(of: 1)
            agents.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(!world.members(of: 0).contains(HostIndex(1)), "it is removed", in: world)
            stage.expect(agents.offs.isEmpty, "it is not switched off", in: world)
            world.powerOff(1)
            stage.mend(world)
        },
        Template("late-power-proof", "a true proof arrives when the host's next life runs") { stage in
            guard let world = stage.pool(hosts: 3), let master = world.actingMaster else { return }
            let (agents, victim) = (SimulatedAgents(world, stage), (master + 1) % 3)
            agents.holdsProofs = true
            world.powerOff(victim)
            agents.run(for: world.settings.timing.certainlyDead)
            world.powerOn(victim)
            agents.run(for: world.convergenceBound) { world.isWhole }
            stage.expect(world.isWhole && !agents.offs.isEmpty, "it was proved off, and is back", in: world)
            world.cutStorage(of: victim)
            world.silenceNetwork(of: victim)
            if stage.chance.oneIn(2) {
                agents.manners[victim] = .hangs
                agents.run(for: .seconds(5)) { world.view(of: master).removed.contains(HostIndex(victim)) }
            }
            agents.holdsProofs = false
            agents.run(for: .seconds(2))
            stage.mend(world)
        },
        Template("lying-agent", "an agent says off about a removed host whose slot still changes") { stage in
            guard let world = stage.pool(hosts: 3, .standard), let master = world.actingMaster else { return }
            let (agents, victim) = (SimulatedAgents(world, stage), (master + 1) % 3)
            agents.manners[victim] = .lies
            world.setGuests(victim, running: true)
            world.silenceNetwork(of: victim)
            agents.run(for: .seconds(20)) { world.view(of: master).removed.contains(HostIndex(victim)) }
            // It stalls before it learns of its removal, for less than its watchdog allows.
            world.freeze(victim, for: .seconds(2))
            agents.run(for: world.settings.timing.certainlyDead)
            stage.expect(!agents.offs.isEmpty, "the agent was asked", in: world)
            stage.mend(world)
        },
        Template("liar-found-by-check", "an agent that calls a member off is not asked again") { stage in
            guard let world = stage.pool(hosts: 3), let master = world.actingMaster else { return }
            let (agents, victim) = (SimulatedAgents(world, stage, powersOn: true), (master + 1) % 3)
            agents.manners[victim] = .lies
            // The third host checks the agents when it is back, and the master learns the result from it.
            world.reboot((master + 2) % 3)
            agents.run(for: world.convergenceBound) { agents.notices.contains { $0.kind == .agentLied } }
            stage.expect(agents.notices.last?.kind == .agentLied, "the lie is alerted", in: world)
            world.cutStorage(of: victim)
            world.silenceNetwork(of: victim)
            agents.run(for: world.settings.timing.certainlyDead)
            let levels = agents.offs.filter { $0.host == victim }.map(\.level)
            stage.expect(levels == [2], "only the second level is asked", in: world)
            stage.mend(world)
        },
        Template("agent-storm", "hosts fail while agents hang, answer late or switch another host") { stage in
            guard let world = stage.pool(hosts: 4) else { return }
            let agents = SimulatedAgents(world, stage, powersOn: stage.chance.oneIn(2))
            for _ in 0..<4 {
                let victim = Int(stage.chance.below(4))
                let manner = SimulatedAgents.Manner.allCases[Int(stage.chance.below(5))]
                agents.manners[victim] = manner
                // Nothing can refute a false *off* about a host that is cut off from everything.
                let isFalse = manner == .lies || manner == .wrongHost
                switch stage.chance.below(isFalse ? 2 : 4) {
                case 0: world.powerOff(victim)
                case 1: world.silenceNetwork(of: victim)
                case 2: world.freeze(victim, for: .seconds(30))
                default:
                    world.cutStorage(of: victim)
                    world.silenceNetwork(of: victim)
                }
                agents.run(for: world.settings.timing.certainlyDead * 2)
                let isAccused = agents.notices.contains { $0.kind == .agentLied }
                guard stage.expect(isFalse || !isAccused, "no honest agent is accused", in: world) else {
                    return
                }
                agents.manners[victim] = .honest
                stage.mend(world)
                if isAccused { return }
            }
        },
    ]
}
