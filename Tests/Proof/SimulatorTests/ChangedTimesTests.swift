import LivesetEngine
import PoolModel
import Simulator
import Testing

/// Daemons that are restarted with other times, and inherit the watchdog of the run before ([LEASE-G]).
@Suite("Times that change with a restart of the daemon")
struct ChangedTimesTests {
    /// A pool whose second host was restarted with the times of `choice`.
    private func pool(_ choice: TimingChoice, deviceTakes timeout: TimeSpan? = nil) throws -> World {
        let world = try CalmPool.make {
            $0.timing = Timing(.standard)
            $0.hosts.keepsDescriptor = true
        }
        if let timeout { world.setWatchdogReadBack(1, timeout) }
        world.configure(1) { $0.timing = Timing(choice) }
        world.restartDaemon(1)
        world.run(for: .seconds(5))
        return world
    }

    @Test("the inherited watchdog gets the new W, and D follows from what it took")
    func faster() throws {
        let world = try pool(.fast)
        let status = try #require(world.status(of: 1))
        #expect(status.watchdog == Timing(.fast).watchdog)
        #expect(status.timing.certainlyDead == Timing(.fast).certainlyDead)
        #expect(world.isWhole && world.fenceCount == 0, Comment(rawValue: world.report))
        CalmPool.keeps(world)
    }

    @Test("a device that keeps its W counts with it in D, whatever was asked for")
    func stubborn() throws {
        let world = try pool(.fast, deviceTakes: .seconds(4))
        let status = try #require(world.status(of: 1))
        #expect(status.watchdog == .seconds(4))
        let real = Timing(.fast).withWatchdog(readBack: .seconds(4))
        #expect(status.timing.certainlyDead == real.certainlyDead)
        #expect(real.certainlyDead > Timing(.fast).certainlyDead)
        #expect(world.isWhole && world.fenceCount == 0, Comment(rawValue: world.report))
    }

    @Test("a W whose D is above the pool's largest is refused: the host stops itself")
    func tooLong() throws {
        let world = try pool(.fast, deviceTakes: .seconds(15))
        #expect(world.fenced == HostSet(HostIndex(1)), Comment(rawValue: world.report))
        CalmPool.keeps(world)
    }

    @Test("with the same times the device is not touched before there is a lease [LEASE-2]")
    func same() throws {
        let world = try CalmPool.make { ($0.timing, $0.hosts.keepsDescriptor) = (Timing(.standard), true) }
        world.crashDaemon(1)
        world.run(for: .seconds(5))
        let openings = world.entries(on: 1) { if case .watchdogOpened = $0 { true } else { false } }
        #expect(openings.count == 1, Comment(rawValue: world.report))
        #expect(world.isWhole && world.fenceCount == 0)
    }
}

@Suite("Time that a host does not live through")
struct MissedTimeTests {
    @Test("a host that sleeps within its lease goes on; one that sleeps beyond it is reset when it wakes up")
    func suspended() throws {
        let world = try CalmPool.make { $0.timing = Timing(.standard) }
        world.suspend(1, for: .seconds(3))
        world.run(for: .seconds(20))
        #expect(world.isWhole && world.fenceCount == 0, Comment(rawValue: world.report))
        world.suspend(1, for: .seconds(14))
        world.run(for: .seconds(13.9))
        #expect(world.fenceCount == 0)
        world.run(for: .seconds(0.2))
        #expect(world.resetCount(.sysrq) == 1, Comment(rawValue: world.report))
        CalmPool.keeps(world)
    }

    @Test("a paused host does not see the time pass")
    func paused() throws {
        let world = try CalmPool.make { ($0.timing, $0.hosts.clocksDiffer) = (Timing(.standard), false) }
        let before = try #require(world.status(of: 1)).takenAt
        world.pause(1, for: .seconds(3))
        world.run(for: .seconds(10))
        let after = try #require(world.status(of: 1)).takenAt
        #expect(after - before == .seconds(7))
        #expect(world.isWhole && world.fenceCount == 0, Comment(rawValue: world.report))
    }
}
