import LivesetEngine
import PoolModel
import Simulator

/// Situations in which a VM boots while its old copy still runs ([ACT-4], [ACT-5]).
extension Template {
    static let earlyStarts: [Template] = [
        early("early-start", "an isolated member runs on, and its VMs start early; then it happens again") {
            stage,
            world in
            for _ in 0..<2 {
                strand(2, world)
                stage.expect(startsEarly(world), "a VM starts before the certificate", in: world)
                stage.mend(world)
                world.run(for: .seconds(30))
                world.strike(.migrateVMs, on: 0)
                world.strike(.migrateVMs, on: 1)
                world.run(for: .seconds(40))
            }
        },
        early(
            "early-start-of-master",
            "the master is isolated, and another VM crashes during the early starts"
        ) {
            stage,
            world in
            strand(0, world)
            stage.expect(startsEarly(world), "a VM starts before the master's certificate", in: world)
            for _ in 0..<3 { world.strike(.crashVM, on: 1) }
            world.run(for: .seconds(10))
        },
        early("early-start-twice", "the host of an early start is isolated too", hosts: 5) { stage, world in
            strand(4, world)
            stage.expect(startsEarly(world), "a VM starts before the certificate", in: world)
            for host in 1...3 where world.earlyGuestCount > 0 { strand(host, world) }
            world.run(for: .seconds(30))
        },
        early("vouched-and-early", "a member loses only the statefile, and keeps its disks") { _, world in
            world.cutStorage(of: 2)
            world.run(for: .seconds(30))
        },
    ]

    /// The host lives as long as it can: only its watchdog ends its guests.
    private static func strand(_ host: Int, _ world: World) {
        world.breakSysrq(host)
        world.cutStorage(of: host)
        world.silenceNetwork(of: host)
    }

    private static func startsEarly(_ world: World) -> Bool {
        world.run(atMost: world.settings.timing.certainlyDead - .seconds(1)) { $0.earlyGuestCount > 0 }
    }

    private static func early(
        _ name: String,
        _ summary: String,
        hosts: Int = 3,
        _ faults: @escaping @Sendable (Stage, World) -> Void
    ) -> Template {
        Template(name, summary) { stage in
            let world = stage.pool(hosts: hosts, .standard) {
                ($0.hosts.guests, $0.hosts.guestsStartEarly) = (3 * hosts, true)
                $0.hosts.guestStopTime = .seconds(10)...(.seconds(11))
            }
            guard let world else { return }
            world.run(for: .seconds(10))
            faults(stage, world)
            stage.mend(world)
            world.run(for: .seconds(20))
            stage.expect(world.areGuestsPlaced, "every VM runs, with its links up", in: world)
        }
    }
}
