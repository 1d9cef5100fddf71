import ClusterStack
import LivesetEngine
import PoolModel
import Simulator
import SimulatorScenarios
import SlowSuites
import Testing

@testable import SharedTests

/// Pools under the model of XAPI.
@Suite(.enabled(if: Slow.runs, "\(Slow.reason)"))
struct XAPIPoolTests {
    @Test func everyTimeoutGivesSafeTimes() throws {
        for timeout in 1...3600 {
            for hosts in [1, 33, 64] {
                try Timing(TimingChoice(xapiTimeout: .seconds(Double(timeout)), hostCount: hosts)).check()
            }
        }
    }

    @Test(arguments: [20.0, 30, 60, 120], [(2, [0]), (2, [1]), (2, [0, 1]), (3, [0]), (3, [1, 2])])
    func aStallOfThreeQuartersOfTFencesNobody(timeout: Double, stall: (hosts: Int, of: [Int])) throws {
        let pool = try wholePool(hosts: stall.hosts, timeout: timeout)
        for host in stall.of { pool.world.cutStorage(of: host) }
        pool.run(for: .seconds(timeout * 0.75))
        pool.world.healAllStorage()
        pool.run(for: .seconds(timeout))
        #expect(
            pool.violation == nil && pool.isWhole && pool.world.fenceCount == 0 && pool.promotionCount == 0
        )
    }

    /// The table in docs/how-to/xcp-ng.md.
    private static let reportTimes: [(timeout: Double, isMultipath: Bool, seconds: ClosedRange<Double>)] = [
        (10, false, 11...14), (30, false, 17...20), (60, false, 30...36), (120, false, 59...69),
        (10, true, 16...18), (30, true, 23...26), (60, true, 44...47), (120, true, 87...93),
    ]

    @Test(arguments: reportTimes, UInt64(1)...3)
    func aPowerLossIsReportedInTime(
        row: (timeout: Double, isMultipath: Bool, seconds: ClosedRange<Double>),
        seed: UInt64
    ) throws {
        let pool = try wholePool(hosts: 3, timeout: row.timeout, seed: seed) {
            $1.pathMayRepeatWrites = row.isMultipath
        }
        let begun = pool.world.now
        pool.world.powerOff(0)
        pool.run(for: .seconds(200)) { $0.world.view(of: 2).liveness.count == 2 }
        #expect(row.seconds.contains((pool.world.now - begun).inSeconds))
    }

    @Test func oneOfTwoIsFencedWhenItsStorageStaysAway() throws {
        let pool = try wholePool(hosts: 2)
        pool.world.cutStorage(of: 1)
        pool.run(for: .seconds(120))
        #expect(pool.violation == nil && pool.world.fenceCount(of: 1) == 1 && pool.coordinator == 0)
    }

    @Test(arguments: [0, 2], UInt64(1)...3)
    func aHostThatAloneLacksStorageIsReportedDead(host: Int, seed: UInt64) throws {
        let pool = try wholePool(hosts: 3, seed: seed)
        pool.world.cutStorage(of: host)
        pool.run(for: .seconds(52))
        #expect(pool.world.fenceCount == 0)
        #expect(pool.run(for: .seconds(45)) { $0.world.view(of: 1).liveness.count == 2 })
        #expect(pool.world.fenceCount == 1 && pool.world.fenceCount(of: host) == 1)
    }

    /// The coordinator does not poll for a while, or never again.
    @Test(arguments: [(hang: 0.0, joinsWithin: 30.0), (40, 50), (1000, 100)], UInt64(1)...3)
    func aQuickRebootIsShownAsADeath(given: (hang: Double, joinsWithin: Double), seed: UInt64) throws {
        let pool = try wholePool(hosts: 3, seed: seed)
        let former = pool.world.view(of: 1).entries[HostIndex(0)].number
        pool.hangToolstack(2, for: .seconds(given.hang))
        pool.world.reboot(0)
        let hasJoined = pool.run(for: .seconds(given.joinsWithin)) {
            $0.world.view(of: 1).entries[HostIndex(0)].number > former
        }
        pool.run(for: .seconds(20))
        #expect(hasJoined && pool.violation == nil)
        #expect(pool.unnoticedHaltCount == (given.hang > 100 ? 1 : 0))
    }

    @Test func aCoordinatorThatMayStayWithoutStorageKeepsTheLockAndLearnsOfADeath() throws {
        let pool = try wholePool(hosts: 4) { $1.storageLossLimit = .forever }
        pool.world.cutStorage(of: 3)
        pool.run(for: .seconds(100))
        pool.world.powerOff(0)
        pool.run(for: .seconds(45))
        #expect(pool.violation == nil && pool.coordinator == 3 && pool.world.view(of: 3).liveness.count == 3)
    }

    @Test func aHostWithoutStorageDisarmsBesideOneThatWasDisarmedBefore() throws {
        let world = try wholePool(hosts: 3).world
        world.request(.emergencyDisable, of: 0)
        world.run(for: .seconds(5))
        world.freeze(0, for: .seconds(1000))
        world.run(for: .seconds(60))
        world.cutStorage(of: 2)
        world.run(for: .seconds(10))
        world.request(.emergencyDisable, of: 2)
        world.run(for: .seconds(200))
        #expect(
            world.violation == nil && world.fenceCount == 0 && !world.isArmed(2)
                && world.view(of: 1).liveness.count == 3
        )
    }

    @Test func onlyTheHolderReleasesTheLock() throws {
        let pool = try wholePool(hosts: 3)
        #expect(pool.world.request(.releaseMaster, of: 0) == .wrongHost)
        #expect(pool.world.request(.claimMaster, of: 0) == .wrongHost)
        #expect(pool.world.request(.moveMaster(HostIndex(0)), of: 2) == .wrongPhase)
        pool.handOver(2)
        pool.run(for: .seconds(40))
        #expect(pool.violation == nil && pool.isWhole && pool.coordinator != 2 && pool.world.fenceCount == 0)
    }

    @Test(arguments: [0, 2])
    func aHostThatShutsDownLeavesAtOnceAndJoinsAgain(host: Int) throws {
        let pool = try wholePool(hosts: 3)
        pool.disarm(host, evacuated: true, shuttingDown: true)
        #expect(
            pool.run(for: .seconds(8)) { $0.world.view(of: 1).liveness.count == 2 },
            "\(pool.world.report)"
        )
        pool.world.reboot(host)
        #expect(pool.run(for: .seconds(300), until: \.isWhole) && pool.world.fenceCount == 0)
    }

    @Test(
        arguments: [(0, false, XAPIPool.Flaw.excludesGuests), (2, true, .excludesCoordinator)],
        [false, true]
    )
    func anEmergencyDisableLeavesTheHostLive(
        given: (host: Int, evacuated: Bool, flaw: XAPIPool.Flaw),
        isFlawed: Bool
    ) throws {
        let pool = try wholePool(hosts: 3, flaw: isFlawed ? given.flaw : nil)
        pool.disarm(given.host, evacuated: given.evacuated, shuttingDown: false)
        pool.run(for: .seconds(200))
        #expect((pool.violation != nil) == isFlawed, "\(pool.violation ?? "")")
        #expect(isFlawed || pool.world.view(of: 1).liveness.count == 3 && pool.world.fenceCount == 0)
    }

    @Test(arguments: [[], [0], [2], [0, 1, 2]])
    func aDisableDisarmsEveryHost(withoutStorage: [Int]) throws {
        let pool = try wholePool(hosts: 3)
        for host in withoutStorage { pool.world.failStorage(of: host) }
        pool.run(for: .seconds(30))
        pool.disable()
        pool.run(for: .seconds(200))
        #expect(pool.violation == nil && pool.world.fenceCount == 0, "\(pool.world.report)")
        #expect((0..<3).allSatisfy { !pool.world.isArmed($0) && !pool.world.daemonRuns($0) })
    }

    /// A disarmed daemon crashes, and a claim outlasts its proposal.
    @Test(arguments: [UInt64(6_640_400), 6_640_435])
    func formerlyBrokenStormsHold(seed: UInt64) {
        var storm = XAPIStorm(seed: seed)
        #expect(storm.play() == nil)
    }

    @Test(arguments: [XAPIPool.Flaw.electedMaster, .deadWhenRemoved, .answersAtOnce, .releasesFirst])
    func theOraclesFind(_ flaw: XAPIPool.Flaw) {
        let isFound = (UInt64(1)...10).contains { seed in
            var storm = XAPIStorm(seed: seed, flaw: flaw)
            return storm.play()?.hasPrefix("[XAPI-") == true
        }
        #expect(isFound)
    }
}
