import LivesetEngine
import PoolModel
import Simulator

/// A host is reset only if that brings a VM back (decision 0230).
extension Template {
    static let uptime: [Template] = waits + withdrawals + restarts

    private static let limit = Timing.standardChannelLimit

    private static let waits: [Template] = [
        Template("cut-within-the-lease", "a host loses both channels, and is back before its lease ends") {
            stage in
            guard let (world, victim) = stage.poolWithVictim() else { return }
            world.limitFences(to: 0)
            world.cutNetwork(of: victim)
            world.cutStorage(of: victim)
            world.run(for: .milliseconds(6500))
            world.healEverything()
            world.run(for: world.settings.timing.certainlyDead)
            stage.expect(world.isWhole, "it stays", in: world)
        },
        Template("links-lost", "a host without any carrier is removed after D") { stage in
            guard let (world, victim) = stage.poolWithVictim() else { return }
            let timing = world.settings.timing
            world.cutNetwork(of: victim)
            world.run(for: timing.certainlyDead - timing.heartbeatInterval * 2)
            world.healNetwork(of: victim)
            world.run(for: timing.netOKDelay + timing.networkTimeout)
            stage.expect(world.isWhole && world.fenceCount(of: victim) == 0, "it stays", in: world)
            world.cutNetwork(of: victim)
            world.run(for: timing.certainlyDead + timing.roundInterval * 3)
            stage.expect(world.isOut(victim), "it is removed", in: world)
            stage.mend(world)
        },
        Template("switch-reboots", "all hosts lose all links, and one port forwards long after the others") {
            stage in
            guard let (world, victim) = stage.poolWithVictim(hosts: 3 + stage.chance.below(2)) else { return }
            world.limitFences(to: 0)
            for host in world.all {
                world.cutNetwork(of: host.row)
                world.run(for: stage.chance.span(.zero, .milliseconds(300)))
            }
            world.run(for: limit * 2)
            for host in world.all { world.healNetwork(of: host.row) }
            world.silenceNetwork(of: victim)
            world.run(for: limit - .seconds(3))
            stage.expect(world.isWhole, "nobody is removed within the limit", in: world)
            world.limitFences(to: 1)
            world.run(for: .seconds(8))
            stage.expect(world.isOut(victim), "it is removed after the limit", in: world)
            stage.mend(world)
        },
        Template("carrier-follows", "one host of two is cut off, and sees the loss of its carrier late") {
            stage in
            guard let (world, victim) = stage.poolWithVictim(hosts: 2) else { return }
            let timing = world.settings.timing
            world.silenceNetwork(of: victim)
            world.run(for: timing.networkTimeout + timing.roundInterval * 2)
            world.cutNetwork(of: victim)
            world.run(for: timing.certainlyDead * 2)
            stage.expect(
                world.fenced == HostSet(HostIndex(victim)),
                "it is fenced, and no hold begins",
                in: world
            )
            stage.mend(world)
        },
        Template("voucher-returns", "a host without storage is heard again by one that had stopped vouching")
        {
            stage in
            guard let (world, victim) = stage.poolWithVictim(hosts: 3) else { return }
            world.limitFences(to: 0)
            world.cutStorage(of: victim)
            world.cutLinks(between: victim, and: (victim + 1) % 3)
            world.run(for: world.settings.timing.grace * 2)
            stage.mend(world)
        },
        Template("one-of-two-without-storage", "it lives on its peer's word while the limit lasts") { stage in
            guard let (world, victim) = stage.poolWithVictim(hosts: 2) else { return }
            world.limitFences(to: 0)
            // The time in which neither has the storage does not count.
            for host in world.all { world.cutStorage(of: host.row) }
            world.run(for: limit * 2)
            world.healStorage(of: 1 - victim)
            world.run(for: limit - .seconds(3))
            world.limitFences(to: 1)
            world.run(for: .seconds(10))
            stage.expect(world.fenced == HostSet(HostIndex(victim)), "it is fenced", in: world)
            stage.expect(world.certificates.first?.clause == .tombstone, "it has said so", in: world)
            stage.mend(world)
        },
    ]

    private static let withdrawals: [Template] = [
        Template("empty-host-withdraws", "a host without VMs is not reset, and one with VMs is") { stage in
            guard let (world, victim) = stage.poolWithVictim(hosts: 3) else { return }
            let (empty, timing) = ((victim + 1) % 3, world.settings.timing)
            world.setGuests(empty, running: false)
            for (host, losesStorage) in [(empty, true), (empty, false), (victim, true)] {
                world.cutNetwork(of: host)
                if losesStorage { world.cutStorage(of: host) }
                world.run(for: timing.certainlyDead * 2)
                stage.expect(world.isOut(host), "it is removed", in: world)
                stage.mend(world)
                world.run(for: timing.netOKDelay)
            }
            stage.expect(world.fenced == HostSet(HostIndex(victim)), "only the other is reset", in: world)
        },
        Template("withdrawal-fails", "an empty host that cannot record its number as spent is reset") {
            stage in
            guard let (world, victim) = stage.poolWithVictim() else { return }
            world.setGuests(victim, running: false)
            world.failPersists(victim)
            world.cutNetwork(of: victim)
            world.cutStorage(of: victim)
            world.run(for: world.settings.timing.grace + .seconds(2))
            stage.expect(world.fenceCount(of: victim) == 1, "it is reset", in: world)
            stage.mend(world)
        },
    ]

    private static let restarts: [Template] = [
        Template("restarts-take-turns", "all daemons restart slowly, and D is as short as before") { stage in
            let slow: (inout WorldSettings) -> Void = {
                $0.hosts.plannedRestartTime = TimeSpan.seconds(30)...TimeSpan.seconds(58)
            }
            guard let (world, victim) = stage.poolWithVictim(slow) else { return }
            world.limitFences(to: 0)
            for host in world.all { world.restartDaemon(host.row) }
            stage.expect(
                world.runUntilWhole(atMost: .seconds(70) * world.all.count),
                "all restart",
                in: world
            )
            world.run(for: world.settings.timing.certainlyDead)
            world.powerOff(victim)
            world.run(for: world.settings.timing.certainlyDead + .seconds(3))
            stage.expect(world.certificates.first?.host.row == victim, "a death takes D", in: world)
            stage.mend(world)
        },
        Template("restart-fails", "the new daemon comes too late, or stands still with a feed in hand") {
            stage in
            let late: (inout WorldSettings) -> Void = {
                $0.hosts.plannedRestartTime = TimeSpan.seconds(100)...TimeSpan.seconds(100)
            }
            guard let (world, victim) = stage.poolWithVictim(hosts: 3, late) else { return }
            // The operator calls a restart off, and asks again.
            world.request(.restart(true), of: victim)
            world.run(for: .seconds(5))
            world.keepDaemon(victim)
            world.run(for: .seconds(5))
            stage.expect(world.isWhole, "the mark is cleared", in: world)
            world.request(.restart(true), of: victim)
            world.run(for: .seconds(5))
            world.freeze(victim, for: .seconds(200))
            world.run(for: .seconds(160))
            stage.expect(world.fenceCount(of: victim) == 1, "its watchdog resets it", in: world)
            stage.mend(world)
            // The host stands still at the moment of the request.
            world.request(.restart(true), of: victim)
            world.freeze(victim, for: .seconds(200))
            world.run(for: .seconds(160))
            stage.mend(world)
            world.restartDaemon(victim)
            world.run(for: .seconds(160))
            stage.expect(world.fenceCount(of: victim) == 3, "it is reset each time", in: world)
            stage.mend(world)
        },
    ]
}
