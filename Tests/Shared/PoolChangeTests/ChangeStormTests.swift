import LivesetEngine
import PoolChange
import PoolModel
import Simulator
import SimulatorScenarios
import SlowSuites
import Testing

@Suite("Changes of a running pool in the simulator", .enabled(if: Slow.runs, "\(Slow.reason)"))
struct ChangeStormTests {
    @Test("changes with a fault in each leave the pool whole", arguments: 1...4 as ClosedRange<UInt64>)
    func storms(seed: UInt64) {
        var storm = ChangeStorm(seed: seed)
        #expect(storm.play() == nil)
        #expect(storm.decidedCount > 0)
    }

    @Test("a daemon that has just started may wait for the slower G of a host that was removed long ago")
    func graceOfRemovedHost() throws {
        let (slow, fast) = (Timing(.conservative), Timing(.fast))
        let pool = ChangingPool(seed: 1, hosts: 4, profile: "conservative")
        try #require(pool.run(for: .seconds(300), until: \.isSettled))
        pool.world.powerOff(3)
        pool.awaitCertificate(of: 3, slowest: slow)
        pool.ask(.remove(host: "lab4"), on: 0)
        try #require(pool.run(for: .seconds(300), until: \.isSettled))
        var faster = pool.newest.settings
        faster.profile = "fast"
        pool.ask(.settings(faster), on: 0)
        try #require(
            pool.run(for: .seconds(600)) { $0.isSettled && $0.newest.largestD == fast.certainlyDead }
        )
        pool.world.restartDaemon(0)
        pool.world.powerOff(2)
        let span = pool.awaitCertificate(of: 2, slowest: fast)
        #expect(span > ChangingPool.certificateLimit(fast, grace: fast.grace))
        #expect(pool.violation == nil)
    }

    @Test("a host that boots after a failure has a later deadline of its own", arguments: [false, true])
    func lateHost(stalls: Bool) throws {
        let times = Timing(.standard)
        let pool = ChangingPool(seed: 1, hosts: 3, profile: "default")
        try #require(pool.run(for: .seconds(300), until: \.isSettled))
        pool.world.powerOff(1)
        pool.awaitCertificate(of: 1, slowest: times)
        pool.world.powerOff(2)
        pool.world.powerOn(1)
        if stalls {
            // After a gap in its rounds it begins to watch anew ([DEAD-1] (a)), and misses the deadline.
            pool.world.at(pool.world.now + .seconds(27)) { $0.cutStorage(of: 1) }
            pool.world.at(pool.world.now + .seconds(31)) { $0.healStorage(of: 1) }
        }
        let span = pool.awaitCertificate(of: 2, slowest: times)
        if stalls {
            #expect(pool.violation?.contains("row 1 has not certified row 2") == true)
            #expect(span > ChangingPool.certificateLimit(times, grace: times.grace) + .seconds(5))
        } else {
            #expect(pool.violation == nil)
            #expect(span > times.certainlyDead + times.grace)
        }
    }

    @Test("the oracles find a planted bug", arguments: ChangingPool.Flaw.allCases)
    func flaws(flaw: ChangingPool.Flaw) {
        let isFound = (1...20 as ClosedRange<UInt64>).contains { seed in
            var storm = ChangeStorm(seed: seed, flaw: flaw)
            return storm.play() != nil
        }
        #expect(isFound)
    }

    @Test("new times are taken back when a member cannot restart")
    func takenBack() throws {
        let pool = ChangingPool(seed: 1, hosts: 3, profile: "fast")
        try #require(pool.run(for: .seconds(300), until: \.isSettled))
        var slower = pool.newest.settings
        slower.profile = "default"
        pool.blockRestarts(of: 2)
        pool.ask(.settings(slower), on: 0)
        try #require(
            pool.run(for: .seconds(600)) { $0.isSettled && $0.newest.history.last?.takenBack != nil }
        )
        #expect(pool.newest.settings.profile == "fast")
        #expect(pool.newest.largestD == Timing(.fast).certainlyDead)
        #expect(pool.world.fenceCount == 0)
    }

    @Test("a host that missed two rotations of the key comes back")
    func missedRotations() throws {
        let pool = ChangingPool(seed: 2, hosts: 3, profile: "fast")
        try #require(pool.run(for: .seconds(300), until: \.isSettled))
        let first = pool.newest
        pool.world.powerOff(1)
        pool.run(for: .seconds(30))
        for _ in 0..<2 { pool.ask(.rotateKey, on: 0) }
        try #require(pool.run(for: .seconds(60)) { $0.newest.epoch == first.epoch + 6 })
        #expect(pool.newest.keys.current != first.keys.current && pool.newest.keys.other == nil)
        pool.world.powerOn(1)
        #expect(pool.run(for: .seconds(120), until: \.isSettled))
        #expect(pool.world.fenceCount == 0)
    }

    @Test(
        "a disabled pool drops a dead host on the operator's word, takes a new one, and is enabled",
        arguments: 1...6 as ClosedRange<UInt64>
    )
    func disabled(seed: UInt64) throws {
        let pool = ChangingPool(seed: seed, hosts: 3, profile: "fast")
        try #require(pool.run(for: .seconds(300), until: \.isSettled))
        for host in 0..<3 { pool.world.setGuests(host, running: host != 1 || seed % 2 == 0) }
        pool.staysDisabled = true
        pool.world.request(.disable, of: 0)
        pool.run(for: .seconds(30))
        pool.world.restartLeft()
        pool.world.powerOff(2)
        pool.run(for: .seconds(60))
        for request in [PoolChangeKind.remove(host: "lab3"), .rotateKey] { pool.ask(request, on: 0) }
        pool.run(for: .seconds(30))
        try #require(pool.newest.epoch == 1)
        pool.world.request(.confirmDead(HostIndex(2)), of: 0)
        pool.run(for: .seconds(2))
        for request in [PoolChangeKind.remove(host: "lab3"), .rotateKey] { pool.ask(request, on: 0) }
        try #require(pool.run(for: .seconds(60)) { $0.newest.epoch == 5 })
        let host = PoolHost(row: 0, name: "lab4", publicKey: "new", machine: 0)
        pool.ask(
            .join(
                JoinRequest(host: host, boot: "", addresses: ["net1": "new"], token: "token", replaces: false)
            ),
            on: 0
        )
        try #require(pool.run(for: .seconds(60)) { $0.newest.names == ["lab1", "lab2", "", "lab4"] })
        #expect(!(0..<4).contains { pool.world.isArmed($0) })
        pool.staysDisabled = false
        #expect(pool.run(for: .seconds(300), until: \.isSettled))
        #expect(pool.world.fenceCount == 0)
    }

    @Test("a former master does not decide a join that its successor has refused", arguments: 1...8)
    func refusedJoin(tenths: Int) throws {
        let pool = ChangingPool(seed: 4, hosts: 3, profile: "default")
        try #require(pool.run(for: .seconds(300), until: \.isSettled))
        let master = try #require(pool.world.status(of: 0)?.view.master).row
        let host = PoolHost(row: 0, name: "lab4", publicKey: "new", machine: 0)
        let addresses = ["net1": "new"]
        pool.ask(
            .join(JoinRequest(host: host, boot: "", addresses: addresses, token: "token", replaces: false)),
            on: 0
        )
        pool.run(for: .milliseconds(100) * tenths)
        pool.world.cutStorage(of: master)
        pool.run(for: .seconds(50))
        pool.world.healAllStorage()
        pool.run(for: .seconds(30))
        let isRefused = pool.log.contains { $0.contains("is refused") }
        #expect(isRefused != pool.newest.names.contains("lab4"))
    }

    @Test("of two changes of the settings at once, one is made and the other is refused")
    func rivals() throws {
        let pool = ChangingPool(seed: 3, hosts: 3, profile: "fast")
        try #require(pool.run(for: .seconds(300), until: \.isSettled))
        let before = pool.newest
        for host in 0..<2 {
            var settings = before.settings
            settings.networks[0].addresses["lab1"] = "new\(host)"
            pool.ask(.settings(settings), on: host)
        }
        try #require(pool.run(for: .seconds(60), until: \.isSettled))
        #expect(pool.newest.history.count == before.history.count + 1)
    }
}
