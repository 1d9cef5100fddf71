import LivesetEngine
import PoolChange
import PoolModel
import Simulator
import SlowSuites
import Testing

@testable import SimulatorScenarios

@Suite("Changes of a running pool in the simulator", .enabled(if: Slow.runs, "\(Slow.reason)"))
struct ChangeTests {
    private static let first = HostSet(HostIndex(0))

    /// A created pool that is whole, with two vacant rows.
    private func whole(seed: UInt64, hosts: Int = 3, _ timing: TimingChoice) throws -> (World, CreatedPool) {
        let world = World(seed: seed, hosts: hosts + 2, timing: Timing(timing))
        world.createPool(founders: hosts, timing: timing)
        try #require(world.runUntilWhole(atMost: .seconds(300)), "\(world.report)")
        return (world, try #require(world.pool))
    }

    /// Runs until no daemon counts the host as alive, and returns how long that took.
    @discardableResult
    private func awaitCertificate(of row: Int, in world: World) -> TimeSpan {
        let begun = world.now
        while world.violation == nil, world.now < begun + .seconds(600),
            world.all.contains(where: { world.status(of: $0.row)?.liveset.contains(HostIndex(row)) == true })
        {
            world.run(for: .milliseconds(100))
        }
        return world.now - begun
    }

    @Test("a daemon that has just started may wait for the slower G of a host that was removed long ago")
    func graceOfRemovedHost() throws {
        let (slow, fast) = (Timing(.conservative), Timing(.fast))
        let (world, pool) = try whole(seed: 1, hosts: 4, .conservative)
        world.powerOff(3)
        #expect(awaitCertificate(of: 3, in: world) <= Swarm.certificateLimit(slow))
        for request in [PoolRequest.remove(HostIndex(3)), .profile(.fast)] {
            world.change(request, on: Self.first)
            try #require(world.runUntilWhole(atMost: .seconds(600)))
        }
        #expect(pool.newest.largestD == fast.certainlyDead)
        world.restartDaemon(0)
        world.powerOff(2)
        let span = awaitCertificate(of: 2, in: world)
        #expect(span > Swarm.certificateLimit(fast))
        #expect(span <= Swarm.certificateLimit(fast) + slow.grace - fast.grace)
        #expect(world.violation == nil)
    }

    @Test("the swarm finds a planted bug", arguments: CreatedPool.Flaw.allCases)
    func flaws(flaw: CreatedPool.Flaw) {
        let isFound = (1...40 as ClosedRange<UInt64>).contains { number in
            var plan = Swarm.Plan(seed: number * 4, hosts: 3)
            plan.hasManagers = true
            let scenario = Swarm.scenario(of: plan)
            return !scenario.play(flaw: flaw).holds && scenario.play().holds
        }
        #expect(isFound)
    }

    @Test("new times are taken back when a member cannot restart")
    func takenBack() throws {
        let (world, pool) = try whole(seed: 1, .fast)
        pool.cannotRestart = HostSet(HostIndex(2))
        world.change(.profile(.standard), on: Self.first)
        try #require(world.runUntilWhole(atMost: .seconds(600)))
        #expect(pool.newest.history.last?.takenBack != nil)
        #expect(pool.newest.settings.profile == "fast")
        #expect(pool.newest.largestD == Timing(.fast).certainlyDead)
        #expect(world.fenceCount == 0)
    }

    @Test("a host that missed two rotations of the key comes back")
    func missedRotations() throws {
        let (world, pool) = try whole(seed: 2, .fast)
        let before = pool.newest
        world.powerOff(1)
        world.run(for: .seconds(30))
        for _ in 0..<2 { world.change(.rotateKey, on: Self.first) }
        try #require(world.run(atMost: .seconds(60)) { _ in pool.newest.epoch == before.epoch + 6 })
        #expect(pool.newest.keys.current != before.keys.current && pool.newest.keys.other == nil)
        world.powerOn(1)
        #expect(world.runUntilWhole(atMost: .seconds(120)))
        #expect(world.fenceCount == 0)
    }

    @Test(
        "a disabled pool drops a dead host on the operator's word, takes a new one, and is enabled",
        arguments: 1...6 as ClosedRange<UInt64>
    )
    func disabled(seed: UInt64) throws {
        let (world, pool) = try whole(seed: seed, .fast)
        let requests = [PoolRequest.remove(HostIndex(2)), .rotateKey]
        for host in 0..<3 { world.setGuests(host, running: host != 1 || seed % 2 == 0) }
        world.request(.disable, of: 0)
        world.run(for: .seconds(30))
        world.restartLeft()
        world.powerOff(2)
        world.run(for: .seconds(60))
        for request in requests { world.change(request, on: Self.first) }
        world.run(for: .seconds(30))
        try #require(pool.newest.epoch == 1)
        world.request(.confirmDead(HostIndex(2)), of: 0)
        world.run(for: .seconds(2))
        for request in requests { world.change(request, on: Self.first) }
        try #require(world.run(atMost: .seconds(60)) { _ in pool.newest.epoch == 5 })
        world.change(.add, on: HostSet())
        try #require(
            world.run(atMost: .seconds(60)) { _ in pool.newest.names == ["lab1", "lab2", "", "lab4"] }
        )
        #expect(!(0..<4).contains { world.isArmed($0) })
        Act.lookAfter(.seconds(300)).carryOut(in: world)
        #expect(world.runUntilWhole(atMost: .seconds(300)))
        #expect(world.fenceCount == 0)
    }

    @Test("a former master does not decide a join that its successor has refused", arguments: 1...8)
    func refusedJoin(tenths: Int) throws {
        let (world, pool) = try whole(seed: 4, .standard)
        let master = try #require(world.actingMaster)
        world.change(.add, on: HostSet())
        world.run(for: .milliseconds(100) * tenths)
        world.cutStorage(of: master)
        world.run(for: .seconds(50))
        world.healAllStorage()
        world.run(for: .seconds(30))
        let isRefused = pool.log.contains { $0.contains("is refused") }
        #expect(isRefused != pool.newest.names.contains("lab4"))
    }

    @Test("of two changes of the settings at once, one is made and the other is refused")
    func rivals() throws {
        let (world, pool) = try whole(seed: 3, .fast)
        world.change(.moveAddress(HostIndex(0)), on: HostSet(first: 2))
        try #require(world.runUntilWhole(atMost: .seconds(60)))
        #expect(pool.newest.history.count == 1)
    }
}
