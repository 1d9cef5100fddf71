import LivesetEngine
import PoolModel
import Simulator

/// Situations in which a daemon restarts with new timing, or a host is suspended ([TIME-1], [LEASE-G]).
extension Template {
    static let times: [Template] = [
        Template(
            "faster-times",
            "daemons are restarted one by one with faster times, and inherit their watchdogs"
        ) {
            stage in
            let pool = stage.pool(hosts: 3, .standard) {
                ($0.hosts.keepsDescriptor, $0.hosts.provesGuestStop) = (true, false)
            }
            guard let world = pool else { return }
            // The others start after the victim, so they know only its new certainly-dead time D.
            for host in [1, 0, 2] { restart(host, with: .fast, world) }
            guard stage.expect(world.isWhole && world.fenceCount == 0, "all go on", in: world) else { return }
            world.breakSysrq(1)
            world.setWatchdogLateness(1, .full)
            isolate(1, world)
            stopBeforeFeed(1, world, stage)
            world.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(world.isCertified(1), "the host that was cut off is certified dead", in: world)
        },
        Template(
            "slower-times",
            "a daemon without storage is restarted with slower times, and is vouched for"
        ) { stage in
            let pool = stage.pool(hosts: 5, .standard) {
                ($0.hosts.keepsDescriptor, $0.hosts.provesGuestStop) = (true, false)
            } configure: {
                $0.timing = Timing(.fast)
            }
            guard let world = pool else { return }
            // A host that saw the victim join assumes the pool's largest certainly-dead time D for it. A
            // restart forgets that.
            restart(0, with: .fast, world)
            world.breakSysrq(1)
            world.setWatchdogLateness(1, .full)
            world.cutStorage(of: 1)
            // Enough other hosts hear host 1 and vouch for it; host 0 never hears of the larger
            // certainly-dead time D.
            world.cutLinks(between: 0, and: 1)
            restart(1, with: .standard, world, for: stage.chance.span(.seconds(1), .seconds(3)))
            isolate(1, world)
            stopBeforeFeed(1, world, stage)
            world.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(world.isCertified(1), "the host that was cut off is certified dead", in: world)
        },
        Template("slept", "a host sleeps beyond its lease, and wakes up with its guests") { stage in
            let pool = stage.pool(hosts: 3) {
                $0.hosts.provesGuestStop = false
                $0.hosts.guestStopTime = .seconds(0.9)...TimeSpan.seconds(1)
            }
            guard let world = pool else { return }
            // Others may have started its VMs by now: each moment counts.
            let sleep = world.settings.timing.grace + world.settings.timing.watchdog * 2
            world.suspend(1, for: sleep)
            world.run(for: sleep + .milliseconds(50))
            stage.expect(world.fenceCount(of: 1) == 1, "the host is reset as soon as it wakes up", in: world)
            stage.mend(world)
        },
    ]

    private static func restart(
        _ host: Int,
        with choice: TimingChoice,
        _ world: World,
        for length: TimeSpan = .seconds(10)
    ) {
        world.configure(host) { $0.timing = Timing(choice) }
        world.crashDaemon(host)
        world.run(for: length)
    }
}
