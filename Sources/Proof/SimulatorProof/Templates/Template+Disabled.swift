import LivesetEngine
import PoolModel
import Simulator

/// Pools that are disabled and enabled again while their VMs run ([JOIN-3], decision 0039).
extension Template {
    static let disabled: [Template] = [
        Template("enabled-anew", "a pool is enabled while its VMs run; the first try may time out") {
            stage in
            guard let world = stage.disabledPool() else { return }
            let number = world.number(of: 1)
            // Without its watchdog the host is not a member, and the pool does not become active.
            let fails = stage.chance.oneIn(2)
            if fails {
                world.failWatchdog(1)
                enable(world)
                let isTried = world.run(atMost: .seconds(40)) { $0.view(of: 0).state == .enabling }
                stage.expect(isTried, "the pool tries to become active", in: world)
                let givesUp = world.run(atMost: .seconds(90)) { $0.view(of: 0).state == .disabled }
                stage.expect(givesUp, "without a watchdog on a host it is disabled again", in: world)
                world.failWatchdog(1, false)
                world.run(for: .seconds(15))
            }
            enable(world)
            let isWhole = world.runUntilWhole(atMost: .seconds(60))
            stage.expect(isWhole, "the pool is active again", in: world)
            stage.expect(world.number(of: 1) == number, "the host with VMs keeps its number", in: world)
            stage.expect(world.fenceCount == 0, "nobody fences", in: world)
        },
        Template("formatted-with-guests", "the statefile is formatted again while VMs run") { stage in
            guard let world = stage.pool(hosts: 3) else { return }
            let busy = 0...stage.chance.below(3)
            for host in busy { world.setGuests(host, running: true) }
            world.request(.disable, of: 0)
            world.run(for: .seconds(30))
            let numbers = busy.map(world.number)
            world.formatAgain()
            if stage.chance.oneIn(2) {
                world.run(for: stage.chance.span(.seconds(5), .seconds(14)))
                world.crashDaemon(stage.chance.below(3))
            }
            stage.expect(world.runUntilWhole(atMost: .seconds(90)), "the pool forms", in: world)
            stage.expect(busy.map(world.number) == numbers, "hosts with VMs keep their numbers", in: world)
            stage.expect(world.fenceCount == 0, "nobody fences", in: world)
        },
        Template("enabled-and-gone", "a host with VMs is cut off before its watchdog is open") { stage in
            guard let world = stage.disabledPool() else { return }
            world.failWatchdog(1)
            enable(world)
            let isTried = world.run(atMost: .seconds(40)) { $0.view(of: 1).state == .enabling }
            guard stage.expect(isTried, "the pool tries to become active", in: world) else { return }
            isolate(1, world)
            world.run(for: world.settings.timing.certainlyDead * 3)
            stage.expect(!world.isCertified(1), "nobody counts its VMs as lost", in: world)
            stage.expect(world.view(of: 0).state != .active, "the pool is not active without it", in: world)
            world.healEverything()
            world.run(for: .seconds(20))
            world.setGuests(1, running: false)
            world.run(for: .seconds(5))
            enable(world)
            stage.mend(world)
        },
        Template("disabled-and-forgotten", "a disabled host with VMs no longer knows its number (0039)") {
            stage in
            guard let world = stage.disabledPool() else { return }
            world.spoilOwnFile(1)
            world.crashDaemon(1)
            world.run(for: world.settings.timing.certainlyDead * 2)
            enable(world)
            world.run(for: .seconds(30))
            stage.expect(
                world.obstacle(of: 1) == .guestsFromBefore,
                "its VMs have to stop first",
                in: world
            )
            world.setGuests(1, running: false)
            world.run(for: .seconds(10))
            enable(world)
            stage.expect(world.runUntilWhole(atMost: .seconds(60)), "the pool is active again", in: world)
        },
    ]

    private static func enable(_ world: World) {
        for host in 0..<world.settings.hostCount { world.request(.enable, of: host) }
    }
}

extension Stage {
    /// A pool of three that is disabled while VMs run, one of them on the second host.
    fileprivate func disabledPool() -> World? {
        let pool = pool(
            hosts: 3,
            .fast,
            { $0.hosts.guests = 3 },
            configure: { $0.enableTimeout = .seconds(30) }
        )
        guard let world = pool else { return nil }
        world.setGuests(1, running: true)
        world.request(.disable, of: 0)
        let isDisabled = world.run(atMost: .seconds(20)) { world in
            (0..<3).allSatisfy { world.phase(of: $0) == .disabled || world.phase(of: $0) == .left }
        }
        guard expect(isDisabled, "the pool is disabled", in: world) else { return nil }
        world.run(for: .seconds(20))
        return world
    }
}
