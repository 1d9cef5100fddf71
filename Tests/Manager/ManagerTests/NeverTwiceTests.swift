import FailoverPlanner
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("Three managers over lost, late and torn writes")
struct NeverTwiceTests {
    private static func vm(_ index: Int) -> Registration {
        var request = Registration(name: "m\(index)", memoryMiB: 100, definition: "d\(index)")
        request.priority = index == 4 ? .bestEffort : .restart
        request.order = index % 2
        return request
    }

    /// A healthy pool that runs five VMs.
    private static func pool(seed: UInt64) -> PoolWorld {
        var world = PoolWorld(seed: seed, hostCount: 3)
        for host in 0..<3 { world.startManager(host) }
        for index in 0..<5 { world.ask(index % 3, .register(vm(index))) }
        for _ in 0..<2500 { world.step(faults: false) }
        return world
    }

    /// One step: faults without end leave no time for a VM to move, so there are calm spells, and faults
    /// that come while VMs are moving.
    private static func stir(_ world: inout PoolWorld, _ step: Int) {
        let phase = step % 2500
        if phase == 1200 || phase == 1350 {
            for index in 0..<5 {
                world.ask(world.newest.master, .move(name: "m\(index)", host: (index + step / 1200) % 3))
            }
        }
        world.step(faults: phase > 1400)
    }

    @Test(
        "no VM ever runs on two live hosts, and after the faults every one runs once",
        arguments: 1...24
    )
    func neverTwice(seed: Int) {
        var world = NeverTwiceTests.pool(seed: UInt64(seed))
        let names = (0..<5).map { "m\($0)" }
        for step in 0..<10_000 {
            NeverTwiceTests.stir(&world, step)
            for name in names where world.runners(name).count > 1 {
                Issue.record("seed \(seed), step \(step): \(name) runs on \(world.runners(name))")
                return
            }
        }
        #expect(world.corruptions.isEmpty, "seed \(seed)")
        world.heal()
        for host in 0..<3 { world.ask(0, .maintenance(MaintenanceRequest(host: host, isOn: false))) }
        for name in names { world.ask(0, .start(name: name, host: nil)) }
        for step in 0..<6000 {
            world.step(faults: false)
            if step == 3000 {
                for host in 0..<3 { world.ask(1, .maintenance(MaintenanceRequest(host: host, isOn: false))) }
                for name in names { world.ask(1, .start(name: name, host: nil)) }
            }
            for name in names where world.runners(name).count > 1 {
                Issue.record("seed \(seed), healed step \(step): \(name) runs on \(world.runners(name))")
                return
            }
        }
        for name in names where world.runners(name).count != 1 {
            let note = world.hosts[world.newest.master].core?.newestRecord?.vm(name)?.note ?? "no record"
            Issue.record("seed \(seed): \(name) runs on \(world.runners(name)) after the faults: \(note)")
        }
    }

    @Test("in a calm pool a VM moves to the host that was asked for")
    func movesInCalm() {
        var world = NeverTwiceTests.pool(seed: 1)
        let from = world.runners("m0").first ?? 0
        let to = (from + 1) % 3
        world.ask(world.newest.master, .move(name: "m0", host: to))
        for _ in 0..<3000 { world.step(faults: false) }
        let vm = world.hosts[world.newest.master].core?.newestRecord?.vm("m0")
        #expect(world.runners("m0") == [to], "\(String(describing: vm))")
        #expect(world.moves == 1)
    }

    @Test("the faults really happen: VMs are restarted often")
    func worldIsAlive() {
        var restarts = 0
        var views = 0
        var moves = 0
        for seed in 100..<110 {
            var world = NeverTwiceTests.pool(seed: UInt64(seed))
            #expect(
                (0..<5).allSatisfy { world.runners("m\($0)").count == 1 },
                "seed \(seed) does not start up"
            )
            for step in 0..<10_000 { NeverTwiceTests.stir(&world, step) }
            restarts += world.restarts
            views += world.views.count
            moves += world.moves
        }
        #expect(restarts > 250, "\(restarts) orders")
        #expect(views > 100, "\(views) views")
        #expect(moves > 10, "\(moves) moves")
    }
}
