import ClusterStack
import LivesetEngine
import PoolModel
import Simulator
import SimulatorScenarios
import SlowSuites
import Testing

/// Network cuts, and storage outages of all hosts, under the model of XAPI.
@Suite(.enabled(if: Slow.runs, "\(Slow.reason)"))
struct XAPIOutageTests {
    /// A pool whose links have been up for long enough to count.
    private func settledPool(hosts: Int = 3, timeout: Double = 60, seed: UInt64 = 1) throws -> XAPIPool {
        let pool = try wholePool(hosts: hosts, timeout: timeout, seed: seed)
        pool.run(for: .seconds(timeout + Double(seed) * 0.37))
        return pool
    }

    @Test(arguments: [(2, 60.0), (3, 20), (3, 60), (5, 120)], UInt64(1)...6)
    func aCutOfFiveSixthsOfTFencesNobody(given: (hosts: Int, timeout: Double), seed: UInt64) throws {
        let pool = try settledPool(hosts: given.hosts, timeout: given.timeout, seed: seed)
        pool.world.cutNetwork(of: Int(seed) % given.hosts)
        pool.run(for: .seconds(given.timeout * 5 / 6))
        pool.world.healEverything()
        pool.run(for: .seconds(given.timeout * 2))
        #expect(pool.violation == nil && pool.isWhole && pool.world.fenceCount == 0)
    }

    @Test(arguments: [2, 3], UInt64(1)...6)
    func elevenSecondsWithoutBothPathsFenceNobody(hosts: Int, seed: UInt64) throws {
        let pool = try settledPool(hosts: hosts, seed: seed)
        pool.world.cutNetwork(of: Int(seed) % hosts)
        pool.world.cutStorage(of: Int(seed) % hosts)
        pool.run(for: .seconds(11))
        pool.world.healEverything()
        pool.run(for: .seconds(120))
        #expect(pool.violation == nil && pool.isWhole && pool.world.fenceCount == 0)
    }

    @Test(arguments: [0, 2], UInt64(1)...6)
    func aLastingCutIsReportedAfterTAndD(host: Int, seed: UInt64) throws {
        let pool = try settledPool(seed: seed)
        pool.world.cutNetwork(of: host)
        #expect(pool.run(for: .seconds(100)) { $0.world.view(of: 1).liveness.count == 2 })
    }

    @Test(arguments: [(2, 0), (2, 1), (3, 0), (3, 2), (5, 1)], UInt64(1)...3)
    func storageThatReturnsUnevenlyFencesNobody(given: (hosts: Int, first: Int), seed: UInt64) throws {
        let pool = try settledPool(hosts: given.hosts, seed: seed)
        pool.world.cutAllStorage()
        pool.run(for: .seconds(200))
        pool.world.healStorage(of: given.first)
        pool.run(for: .seconds(given.hosts == 2 ? 30 : 45))
        pool.world.healAllStorage()
        pool.run(for: .seconds(120))
        #expect(pool.violation == nil && pool.isWhole && pool.world.fenceCount == 0)
    }

    @Test(arguments: [(3, [0]), (3, [2]), (5, [0, 4])], UInt64(1)...4)
    func aDeathThatStallsTheStorageForTResetsNobody(given: (hosts: Int, dead: [Int]), seed: UInt64) throws {
        let pool = try settledPool(hosts: given.hosts, seed: seed)
        let victims = given.dead.reduce(HostSet()) { $0.union(HostSet(HostIndex($1))) }
        pool.world.powerOff(victims, stallingStorageFor: .seconds(60), spread: .seconds(10))
        pool.run(for: .seconds(120))
        #expect(pool.violation == nil && pool.world.fenceCount == 0 && pool.coordinator != nil)
        #expect(pool.world.view(of: 1).liveness == HostSet(first: given.hosts).subtracting(victims))
    }

    /// XAPI would start the dead host's VMs on the other one, and then wait two minutes ([XAPI-6]).
    @Test(arguments: [-30.0, -5, 0, 2], 3...4)
    func aDeathIsShownWithThatOfAHostWithoutStorage(storageLostAfter delay: Double, hosts: Int) throws {
        let pool = try settledPool(hosts: hosts)
        if delay <= 0 { pool.world.cutStorage(of: 1) }
        pool.run(for: .seconds(max(0, -delay)))
        pool.world.powerOff(0)
        pool.run(for: .seconds(max(0, delay)))
        pool.world.cutStorage(of: 1)
        let begun = pool.world.now
        #expect(pool.run(for: .seconds(300)) { $0.world.view(of: 2).liveness.count < hosts })
        #expect(pool.world.view(of: 2).liveness.count == hosts - 2 && pool.violation == nil)
        #expect(pool.world.now - begun < .seconds(65))
    }

    @Test(arguments: UInt64(1)...3)
    func aDeathIsShownWhenAShortLossOfStorageEnds(seed: UInt64) throws {
        let pool = try settledPool(seed: seed)
        pool.world.powerOff(0)
        pool.run(for: .seconds(24))
        pool.world.cutStorage(of: 1)
        pool.run(for: .seconds(11))
        #expect(pool.world.view(of: 2).liveness.count == 3)
        pool.world.healStorage(of: 1)
        pool.run(for: .seconds(10))
        #expect(pool.world.view(of: 2).liveness.count == 2 && pool.world.fenceCount == 0)
    }

    /// The times in docs/how-to/xcp-ng.md.
    ///
    /// Without storage it is sooner if one of the two has shown the other's removal.
    @Test(arguments: [true, false], UInt64(1)...3)
    func twoOfThreeAreReportedTLater(isPowerLoss: Bool, seed: UInt64) throws {
        let withoutStorage: ClosedRange<Double> = seed == 2 ? 85...100 : 145...160
        let seconds = isPowerLoss ? 95...110 : withoutStorage
        let pool = try settledPool(seed: seed)
        let begun = pool.world.now
        for host in 0...1 { isPowerLoss ? pool.world.powerOff(host) : pool.world.cutStorage(of: host) }
        pool.run(for: .seconds(300)) { $0.world.view(of: 2).liveness.count == 1 }
        #expect(seconds.contains((pool.world.now - begun).inSeconds))
    }

    /// Host 0 is disarmed first; the others follow, or their storage returns after its own.
    @Test(arguments: [2, 3], [false, true])
    func anEmergencyDisableWithoutStorageResetsNoOtherHost(hosts: Int, othersFollow: Bool) throws {
        let pool = try settledPool(hosts: hosts)
        pool.world.cutAllStorage()
        pool.run(for: .seconds(30))
        pool.disarm(0, evacuated: false, shuttingDown: false)
        pool.run(for: .seconds(200))
        #expect(!pool.world.isArmed(0) && pool.world.daemonRuns(0) && pool.world.isArmed(1))
        for host in 0..<hosts {
            othersFollow
                ? pool.disarm(host, evacuated: false, shuttingDown: false) : pool.world.healStorage(of: host)
            pool.run(for: .seconds(othersFollow ? 60 : 3))
        }
        pool.run(for: .seconds(200))
        #expect(pool.violation == nil && pool.world.fenceCount == 0, "\(pool.world.report)")
        #expect(!pool.world.daemonRuns(0) && pool.world.daemonRuns(1) != othersFollow)
    }

    /// Peers forget a heartbeat when their daemons restart, so the slot must say that the host is disarmed.
    @Test(arguments: [(delay: 30.0, pause: 60.0), (0.5, 5)])
    func aHostThatWasDisarmedWithoutStorageStaysLiveAfterItsPeersRestart(
        given: (delay: Double, pause: Double)
    )
        throws
    {
        let pool = try settledPool()
        pool.world.failStorage(of: 0)
        pool.run(for: .seconds(given.delay))
        pool.disarm(0, evacuated: false, shuttingDown: false)
        for _ in 0..<2 {
            for host in 1...2 {
                pool.run(for: .seconds(given.pause))
                pool.world.crashDaemon(host)
            }
            pool.run(for: .seconds(120))
            pool.world.healAllStorage()
        }
        #expect(pool.violation == nil && !pool.world.daemonRuns(0), "\(pool.violation ?? "")")
    }

    @Test(arguments: [false, true])
    func aProposalEndsWhileNoHostHasStorage(isFlawed: Bool) throws {
        let pool = try wholePool(hosts: 3, flaw: isFlawed ? .showsRefusedLock : nil)
        pool.world.cutAllStorage()
        pool.run(for: .seconds(20))
        pool.handOver(2)
        pool.run(for: .seconds(20))
        #expect((pool.violation?.hasPrefix("[XAPI-2]") == true) == isFlawed)
        guard !isFlawed else { return }
        #expect(pool.run(for: .seconds(1)) { !$0.isProposing(2) } && pool.coordinator == nil)
        pool.world.healAllStorage()
        #expect(pool.run(for: .seconds(200), until: \.isWhole) && pool.world.fenceCount == 0)
    }
}
