import LivesetEngine
import PoolModel
import Simulator

/// Fence agents ([DEAD-4]), and the NFS locks of dead hosts.
extension Template {
    static let agents: [Template] = [
        Template("power-proof", "agents prove a host off long before D, also if it was master") { stage in
            guard let world = pool(stage, .standard, powersOn: true) else { return }
            let victim = Int(stage.chance.below(3))
            if stage.chance.oneIn(2) { world.setAgents(of: victim, .hangs) }
            world.cutStorage(of: victim)
            world.silenceNetwork(of: victim)
            world.run(for: world.settings.timing.certainlyDead / 2 + .seconds(2))
            let clause = world.certificates.first?.clause
            stage.expect(clause == .confirmedOff, "its agents prove it dead", in: world)
            world.run(for: .seconds(3))
            stage.expect(world.hasPower(victim), "it is switched on again", in: world)
            stage.mend(world)
        },
        Template("agents-in-a-hold", "no agent runs while the whole network is gone") { stage in
            guard let world = pool(stage) else { return }
            world.cutAllNetwork(carrierGone: stage.chance.oneIn(2))
            world.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(world.agentOffs.isEmpty, "no host is switched off", in: world)
            stage.mend(world)
        },
        Template("agents-spare-unguarded", "no agent runs for a host after its emergency disable") { stage in
            guard let world = pool(stage) else { return }
            world.cutStorage(of: 1)
            world.run(for: .seconds(1))
            world.request(.emergencyDisable, of: 1)
            world.run(for: .seconds(4))
            world.silenceNetwork(of: 1)
            world.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(!world.members(of: 0).contains(HostIndex(1)), "it is removed", in: world)
            stage.expect(world.agentOffs.isEmpty, "it is not switched off", in: world)
            world.powerOff(1)
            stage.mend(world)
        },
        Template("late-power-proof", "a true proof arrives when the host's next incarnation runs") { stage in
            guard let world = pool(stage), let master = world.actingMaster else { return }
            let victim = (master + 1) % 3
            world.holdProofs()
            world.powerOff(victim)
            world.run(for: world.settings.timing.certainlyDead)
            world.powerOn(victim)
            world.run(atMost: world.convergenceBound) { $0.isWhole }
            stage.expect(
                world.isWhole && !world.agentOffs.isEmpty,
                "it was proved off, and is back",
                in: world
            )
            world.cutStorage(of: victim)
            world.silenceNetwork(of: victim)
            if stage.chance.oneIn(2) {
                world.setAgents(of: victim, .hangs)
                world.run(atMost: .seconds(5)) { $0.view(of: master).removed.contains(HostIndex(victim)) }
            }
            world.releaseProofs()
            world.run(for: .seconds(2))
            stage.mend(world)
        },
        Template("lying-agent", "an agent says off about a removed host whose slot still changes") { stage in
            guard let world = pool(stage, .standard), let master = world.actingMaster else { return }
            let victim = (master + 1) % 3
            world.setAgents(of: victim, .lies)
            world.silenceNetwork(of: victim)
            world.run(atMost: .seconds(20)) { $0.view(of: master).removed.contains(HostIndex(victim)) }
            // The victim stalls before it learns of its removal, for less than its watchdog allows.
            world.freeze(victim, for: .seconds(2))
            world.run(for: world.settings.timing.certainlyDead)
            stage.expect(!world.agentOffs.isEmpty, "the agent was asked", in: world)
            stage.mend(world)
        },
        Template("unverified-liar", "an agent that was never verified says off about a frozen host") {
            stage in
            guard let world = pool(stage, .standard), let master = world.actingMaster else { return }
            let victim = (master + 1) % 3
            world.cutStorage(of: victim)
            world.silenceNetwork(of: victim)
            world.setGuestStopProof(victim, false)
            world.breakSysrq(victim)
            world.setWatchdogLateness(victim, .full)
            world.rewireAgent(of: victim, .lies)
            world.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(!world.agentOffs.isEmpty, "the agent is still run", in: world)
            stage.mend(world)
        },
        Template("verification", "only an agent that cuts this very host's power is verified") { stage in
            guard let world = pool(stage, powersOn: true) else { return }
            let (victim, manner) = (
                stage.chance.below(3), [AgentManner.honest, .lies, .cutsCables][Int(stage.seed % 3)]
            )
            world.rewireAgent(of: victim, .honest)
            world.run(for: .seconds(20))
            world.setAgents(of: victim, manner)
            // With a full disk the victim cannot withdraw, so it fences itself when its cables are cut.
            @Sendable func clearDiskAfterReset(_ world: World) {
                guard world.fenceCount(of: victim) == 0 else { return world.failPersists(victim, false) }
                world.at(world.now + .seconds(1), do: clearDiskAfterReset)
            }
            if manner == .cutsCables {
                world.failPersists(victim)
                clearDiskAfterReset(world)
            }
            let isVerified = world.verifyAgent(of: victim, on: (victim + 1) % 3)
            stage.expect(isVerified == (manner == .honest), "only an honest agent passes", in: world)
            // The victim's VMs migrate back now.
            world.run(atMost: .seconds(60)) { $0.areGuestsPlaced }
            stage.expect(world.areGuestsPlaced, "every VM runs", in: world)
            stage.mend(world)
        },
        Template("liar-found-by-check", "an agent that calls a member off is not asked again") { stage in
            guard let world = pool(stage, powersOn: true), let master = world.actingMaster else { return }
            let victim = (master + 1) % 3
            world.setAgents(of: victim, .lies)
            // The third host checks the agents when it is back, and the master learns the result from it.
            world.reboot((master + 2) % 3)
            world.run(atMost: world.convergenceBound) { isAccusing($0) }
            stage.expect(isAccusing(world), "the lie is alerted", in: world)
            // A simulated manager sleeps for up to 5 s before it reports the lie, and so does the master's.
            world.run(for: .seconds(12))
            world.cutStorage(of: victim)
            world.silenceNetwork(of: victim)
            world.run(for: world.settings.timing.certainlyDead)
            let levels = world.agentOffs.filter { $0.host == victim }.map(\.level)
            stage.expect(levels == [2], "only the second level is asked", in: world)
            stage.mend(world)
        },
        Template("agent-storm", "hosts fail while agents hang, answer late or switch another host") { stage in
            guard let world = pool(stage, hosts: 4, powersOn: stage.chance.oneIn(2)) else { return }
            // A write that lands long after its host was switched off makes an honest agent look like a liar
            // (docs/how-to/fence-agents.md). The swarm has such writes.
            world.changeStorage { $0.lateWriteLandsOneIn = 0 }
            for _ in 0..<4 {
                let victim = Int(stage.chance.below(4))
                let manner = [AgentManner.honest, .hangs, .slow, .fails, .lies, .wrongHost][
                    stage.chance.below(6)
                ]
                world.setAgents(of: victim, manner)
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
                world.run(for: world.settings.timing.certainlyDead * 2)
                let isAccused = isAccusing(world)
                guard stage.expect(isFalse || !isAccused, "no honest agent is accused", in: world) else {
                    return
                }
                world.setAgents(of: victim, .honest)
                stage.mend(world)
                if isAccused { return }
            }
        },
        Template("agents-beside-a-hang", "the master's loop hangs, and agents and alerts do not wait") {
            stage in
            guard let world = pool(stage, .standard), let master = world.actingMaster else { return }
            let victim = (master + 1) % 3
            world.strike(.stopManager, on: master)
            world.cutStorage(of: victim)
            world.silenceNetwork(of: victim)
            world.run(atMost: world.settings.timing.certainlyDead / 2 + .seconds(2)) {
                !$0.certificates.isEmpty
            }
            stage.expect(
                world.certificates.first?.clause == .confirmedOff,
                "its agents prove it dead",
                in: world
            )
            world.run(for: .seconds(1.5))
            stage.expect(world.alerted("host-lost") == ["lab\(victim + 1)"], "its loss is alerted", in: world)
            stage.mend(world)
        },
        Template("rbd-clients-blocklisted", "the VMs of a dead host start before Ceph forgets its clients") {
            stage in
            let world = stage.pool(hosts: 3, .fast) { ($0.hosts.guests, $0.hosts.hasRBDDisks) = (6, true) }
            guard let world else { return }
            world.run(for: .seconds(12))
            let victim = stage.chance.below(3)
            world.powerOff(victim)
            world.run(for: .seconds(28))
            stage.expect(
                world.alerted("locks-released") == ["lab\(victim + 1)"],
                "they are blocklisted once",
                in: world
            )
            stage.expect(world.areGuestsPlaced, "every VM runs", in: world)
            stage.mend(world)
        },
        Template("locks-freed", "the VMs of a dead host start long before its NFS lease ends") { stage in
            let world = stage.pool(hosts: 3) { ($0.hosts.guests, $0.hosts.hasNFSLocks) = (6, true) }
            guard let world else { return }
            world.run(for: .seconds(12))
            let victim = stage.chance.below(3)
            world.powerOff(victim)
            world.run(for: world.settings.timing.certainlyDead + .seconds(25))
            stage.expect(
                world.alerted("locks-released") == ["lab\(victim + 1)"],
                "they are freed once",
                in: world
            )
            stage.expect(world.areGuestsPlaced, "every VM runs", in: world)
            stage.mend(world)
        },
    ]

    /// A pool with a VM and fence agents for each host, after the agents' first checks.
    private static func pool(
        _ stage: Stage,
        hosts: Int = 3,
        _ choice: TimingChoice = .fast,
        powersOn: Bool = false
    ) -> World? {
        let world = stage.pool(hosts: hosts, choice) {
            ($0.hosts.guests, $0.hosts.hasFenceAgents, $0.hosts.agentsPowerOn) = (hosts, true, powersOn)
        }
        world?.run(for: .seconds(12))
        return world
    }

    private static func isAccusing(_ world: World) -> Bool { !world.alerted("fence-agent-lied").isEmpty }
}
