import LivesetEngine
import PoolModel
import Simulator

/// Hosts and guests that look dead, and can still write.
extension Template {
    static let ends: [Template] = unguardedHosts + lateWrites

    private static let unguardedHosts: [Template] = [
        unguarded("unguarded-in-files", "no host has storage, and the peers restart later") { _, world in
            world.cutAllStorage()
            world.request(.emergencyDisable, of: 2)
        },
        unguarded("unguarded-full-disks", "the peers can record an emergency disable nowhere") {
            stage,
            world in
            world.cutAllStorage()
            for host in 0..<2 { world.failPersists(host) }
            world.request(.emergencyDisable, of: 2)
            world.run(for: world.settings.timing.certainlyDead * 2)
            stage.expect(world.isArmed(2) && world.fenced.isEmpty, "it stays armed, and lives", in: world)
        },
        unguarded("unguarded-in-view", "a host that was off knows only what the view says") { _, world in
            world.powerOff(0)
            world.run(for: world.settings.timing.certainlyDead * 2)
            world.cutStorage(of: 2)
            world.request(.emergencyDisable, of: 2)
        },
        unguarded("unguarded-in-slot", "a host writes unguarded, and nobody reads or hears it") { _, world in
            for host in 0..<2 { world.cutStorage(of: host) }
            world.cutNetwork(of: 2)
            world.interrupt(2, Interruption(before: .ballotWrite, .stallStorage))
            world.request(.emergencyDisable, of: 2)
        },
        Template("unguarded-and-armed-again", "a new run arms an unguarded host ([LEAVE-4])") { stage in
            guard let world = stage.pool(hosts: 3) else { return }
            world.request(.emergencyDisable, of: 2)
            world.run(for: .seconds(3))
            world.restartDaemon(2)
            world.run(for: .seconds(10))
            world.powerOff(2)
            world.run(for: world.settings.timing.certainlyDead * 3)
            stage.expect(
                !world.liveset(of: 0).contains(HostIndex(2)),
                "time proves its death again",
                in: world
            )
            stage.mend(world)
        },
    ]

    /// After `disable`, host 2 is cut off and its slot is torn, and the others lose what they have in memory.
    private static func unguarded(
        _ name: String,
        _ about: String,
        _ disable: @escaping @Sendable (Stage, World) -> Void
    ) -> Template {
        Template(name, about + " ([LEAVE-4])") { stage in
            guard let world = stage.pool(hosts: 3) else { return }
            world.setGuests(2, running: true)
            disable(stage, world)
            world.run(for: .seconds(3))
            world.cutStorage(of: 2)
            world.cutNetwork(of: 2)
            world.spoilSlot(of: 2)
            for host in 0..<2 {
                if stage.seed % 2 == 0 { world.reboot(host) } else { world.crashDaemon(host) }
                world.failPersists(host, false)
                world.healStorage(of: host)
                world.powerOn(host)
            }
            world.run(for: world.settings.timing.certainlyDead * 5 + world.settings.majorityLease)
            world.reboot(2)
            stage.mend(world)
        }
    }

    private static let lateWrites: [Template] = [
        Template("hung-guest-write", "a VM crashes while its write hangs for good ([WRITE-2])") { stage in
            guard let world = stage.pool(hosts: 3, .fast, { $0.hosts.guests = 6 }) else { return }
            world.run(for: .seconds(10))
            let host = stage.chance.below(3)
            world.strike(.crashInWrite, on: host)
            world.run(atMost: .seconds(300)) { !$0.hasRunningVMs(host) }
            stage.expect(world.fenced.isEmpty, "the other VM leaves before the reset", in: world)
            world.run(for: .seconds(60))
            stage.expect(world.fenced == world.rows(host), "the host resets", in: world)
            stage.expect(world.areGuestsPlaced, "every VM runs", in: world)
        },
        Template("slow-guest-write", "the write of a crashed VM arrives after a while ([WRITE-1])") { stage in
            guard let world = stage.pool(hosts: 3, .fast, { $0.hosts.guests = 6 }) else { return }
            world.run(for: .seconds(10))
            world.strike(.crashInWrite, on: 2)
            world.strike(.startByHand, on: 2)
            world.run(for: stage.chance.span(.seconds(10), .seconds(25)))
            world.strike(.completeWrites, on: 2)
            world.run(for: .seconds(60))
            stage.expect(
                world.fenced.isEmpty && world.areGuestsPlaced,
                "it restarts without a reset",
                in: world
            )
        },
        Template("shutdown-with-hung-write", "a forced shutdown leaves a write behind ([WRITE-3])") { stage in
            guard let world = stage.pool(hosts: 3, .fast, { $0.hosts.guests = 6 }) else { return }
            world.run(for: .seconds(10))
            world.strike(.hangWrite, on: 2)
            world.request(.shutDown, of: 2)
            world.run(for: .seconds(60))
            stage.expect(world.areGuestsPlaced, "every VM runs", in: world)
        },
    ]
}
