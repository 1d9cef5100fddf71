import NodeRuntime
import PoolModel
import RuntimeFakes
import Testing

@testable import LivesetEngine

/// A host that slept wakes up with its guests, and its watchdog slept as well ([TIME-1]).
@Suite struct SleepingHostTests {
    @Test(arguments: [true, false])
    func firesAtOnceWhenTheHostSleptBeyondItsLease(engineIsFirst: Bool) {
        var bench = FenceBench()
        bench.arm(lease: .seconds(4))
        bench.run(for: .seconds(1))
        // The watchdog slept as well.
        bench.time.advance(.seconds(6))
        bench.hardware.sleep(.seconds(6))
        if engineIsFirst { bench.link.fence(.leaseExpired) }
        let awake = bench.time.now
        _ = bench.loop.turn()
        #expect(bench.hardware.firedAt == awake)
        #expect(bench.link.fenceReason == .leaseExpired)
        #expect(bench.link.lease == .fire)
    }

    @Test func aLeaseThatEndedAMomentAgoLeavesTimeToStopGuests() {
        var bench = FenceBench()
        bench.arm(lease: .seconds(4))
        bench.run(for: .seconds(1))
        bench.time.advance(.seconds(4.9))
        bench.hardware.sleep(.seconds(4.9))
        _ = bench.loop.turn()
        #expect(bench.hardware.fireCount == 0)
        #expect(bench.link.phase == .fencing)
    }

    @Test func aLeaseOfAMembershipThatIsOverIsForgotten() {
        var bench = FenceBench()
        bench.arm(lease: .seconds(4))
        _ = bench.loop.turn()
        bench.link.command(.disarm(DisarmPermit(.left)))
        _ = bench.loop.turn()
        bench.time.advance(.seconds(60))
        bench.link.command(.open(timeout: .seconds(2)))
        bench.link.fence(.operatorRequest)
        _ = bench.loop.turn()
        #expect(bench.hardware.fireCount == 0)
    }
}
