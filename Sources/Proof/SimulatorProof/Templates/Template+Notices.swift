import LivesetEngine
import PoolModel
import Simulator

/// Hosts that make their end known ([FAULT-10], [LEAVE-3]).
extension Template {
    static let notices: [Template] = [
        Template("last-notice", "a host that gave notice is removed before Tn, and certified after D") {
            stage in
            guard let (world, victim) = stage.poolWithVictim() else { return }
            let timing = world.settings.timing
            world.setGuestStopProof(victim, false)
            world.request(.shutDown, of: victim)
            world.run(for: .milliseconds(100))
            world.powerOff(victim)
            world.run(for: timing.networkTimeout - timing.heartbeatInterval)
            stage.expect(world.isOut(victim), "it is removed", in: world)
            world.run(for: timing.certainlyDead)
            stage.expect(world.certificates.first?.clause == .leaseExpiry, "time proves it dead", in: world)
            stage.mend(world)
        },
        Template("forced-shutdown", "a host stops its guests, says so, and is not reset") { stage in
            guard let (world, victim) = stage.poolWithVictim() else { return }
            if stage.chance.oneIn(2) {
                world.cutStorage(of: victim)
                world.run(for: world.settings.timing.storageTimeout + .seconds(1))
            }
            world.request(.shutDown, of: victim)
            world.run(for: .seconds(3))
            stage.expect(world.certificates.first?.clause == .tombstone, "its tombstone counts", in: world)
            world.run(for: world.settings.timing.certainlyDead)
            stage.expect(world.fenceCount(of: victim) == 0, "the system may end the host itself", in: world)
            world.reboot(victim)
            stage.mend(world)
        },
        Template("slow-end", "a host gives notice, and its guests run until its watchdog fires") { stage in
            guard let (world, victim) = stage.poolWithVictim() else { return }
            world.setGuestStopProof(victim, false)
            world.breakSysrq(victim)
            world.request(.shutDown, of: victim)
            world.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(
                world.certificates.first?.clause != .tombstone && world.fenceCount(of: victim) == 1,
                "it is reset, without a tombstone",
                in: world
            )
            stage.mend(world)
        },
        Template("notice-storm", "notices meet other faults") { stage in
            guard let (world, _) = stage.poolWithVictim() else { return }
            for _ in 0..<24 {
                let host = stage.chance.below(world.all.count)
                switch stage.chance.below(8) {
                case 0, 1: world.request(.shutDown, of: host)
                case 2: world.setGuestStopProof(host, stage.chance.oneIn(2))
                case 3: world.cutStorage(of: host)
                case 4: world.cutNetwork(of: host)
                case 5: world.crashDaemon(host)
                case 6: world.freeze(host, for: stage.chance.span(.zero, .seconds(6)))
                default: world.healEverything()
                }
                world.run(for: stage.chance.span(.zero, .seconds(6)))
            }
            world.run(for: .seconds(10))
            for host in world.all where world.phase(of: host.row) == .fenced { world.reboot(host.row) }
            stage.mend(world)
        },
    ]
}

extension Stage {
    /// A pool of two to four hosts with the default times, and one of them that runs guests.
    func poolWithVictim(
        hosts: Int? = nil,
        _ change: (inout WorldSettings) -> Void = { _ in }
    ) -> (World, Int)? {
        let count = hosts ?? 2 + chance.below(3)
        let usual: (inout EngineSettings) -> Void = { $0.channelLimit = Timing.standardChannelLimit }
        guard let world = pool(hosts: count, .standard, change, configure: usual) else { return nil }
        let victim = chance.below(world.all.count)
        world.setGuests(victim, running: true)
        world.run(for: chance.span(.zero, .seconds(1)))
        return (world, victim)
    }
}

extension World {
    /// Whether every other host has adopted a view without `host`.
    func isOut(_ host: Int) -> Bool {
        all.without(HostIndex(host)).allSatisfy { !members(of: $0.row).contains(HostIndex(host)) }
    }
}
