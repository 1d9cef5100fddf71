import LivesetEngine
import PoolModel
import Testing

@testable import NodeRuntime

@Suite("What the engine loop measures")
struct EngineWatchTests {
    private let peer = HostIndex(1)
    private func at(_ seconds: Double) -> MonotonicInstant {
        MonotonicInstant(nanoseconds: 0) + .seconds(seconds)
    }

    private func view(_ epoch: UInt64, _ standing: HostStanding, _ reason: RemovalReason? = nil) -> Order {
        var view = View(epoch: Epoch(epoch), state: .active)
        view.entries[peer] = ViewEntry(
            number: IncarnationNumber(4),
            standing: standing,
            reason: reason,
            removedIn: Epoch(epoch)
        )
        return .announce(.viewAdopted(view))
    }

    @Test("a bucket includes its bound, and the last one has none")
    func buckets() {
        var histogram = LatencyHistogram()
        for seconds in [-1, 0.001, 0.0011, 50, 51] { histogram.add(.seconds(seconds)) }
        #expect([0, 1, 14, 15].map { histogram[$0] } == [2, 1, 1, 1])
        #expect(histogram.sumMicroseconds == 101_002_100 && histogram.longest == .seconds(51))
    }

    @Test("a late heartbeat counts, and the pause before a new incarnation does not")
    func delays() {
        var watch = EngineWatch()
        var (incarnation, former) = (Incarnation.none, MonotonicInstant.distantPast)
        for (number, seconds) in [(1, 10.0), (1, 11), (1, 12.4), (2, 90), (2, 91)] {
            incarnation.number = IncarnationNumber(UInt32(number))
            watch.heard(peer, as: incarnation, now: at(seconds))
            watch.heard(peer, over: 1, former: former, interval: .seconds(1), now: at(seconds))
            former = at(seconds)
        }
        let delays = watch.figures.heartbeatDelays[1]
        #expect(delays[0] == 2 && delays.longest == .seconds(0.4))
    }

    @Test("the recent low of the lease is forgotten after two minutes, and the lowest stays")
    func lease() {
        var watch = EngineWatch()
        func renew(_ seconds: Int) {
            watch.observe(.renewLease(until: at(Double(seconds + 20))), now: at(Double(seconds)))
        }
        renew(0)
        (15...74).forEach(renew)
        #expect(watch.figures.recentLowestLease == .seconds(5))
        (75...136).forEach(renew)
        #expect(watch.figures.recentLowestLease == .seconds(19) && watch.figures.lowestLease == .seconds(5))
    }

    @Test("a loss is timed from the last heartbeat, even if the host lost its storage long before")
    func loss() {
        var watch = EngineWatch()
        watch.observe(view(1, .member), now: at(1))
        watch.observe(.announce(.peerSlotStale(peer, lastChange: at(10))), now: at(20))
        watch.observe(.announce(.peerUnheard(peer, lastHeard: at(100))), now: at(105))
        watch.observe(view(2, .removed, .silent), now: at(107))
        #expect(watch.figures.losses[peer].certifiedAt == .distantFuture)
        watch.observe(view(3, .absent, .silent), now: at(130))
        watch.observe(view(4, .absent, .silent), now: at(200))
        let loss = watch.figures.losses[peer]
        #expect(
            [loss.lastSignAt, loss.noticedAt, loss.removedAt, loss.certifiedAt]
                == [100, 105, 107, 130].map(at)
        )
        #expect(loss.number == IncarnationNumber(4) && loss.removedIn == Epoch(2))
    }

    @Test(
        "a host was not off if its next incarnation has the same boot",
        arguments: [true, false],
        [true, false]
    )
    func withdrawal(isSameBoot: Bool, isHeardFirst: Bool) {
        var watch = EngineWatch()
        var incarnation = Incarnation(number: IncarnationNumber(4), boot: BootID(1), nonce: .none)
        watch.heard(peer, as: incarnation, now: at(1))
        watch.observe(view(1, .member), now: at(1))
        (incarnation.number, incarnation.boot) = (IncarnationNumber(5), BootID(isSameBoot ? 1 : 2))
        if isHeardFirst { watch.heard(peer, as: incarnation, now: at(30)) }
        watch.observe(view(2, .absent, .knownDead), now: at(30))
        watch.heard(peer, as: incarnation, now: at(31))
        #expect(watch.figures.losses[peer].hasStayedUp == isSameBoot)
    }

    @Test("a clean leave is not a loss")
    func leave() {
        var watch = EngineWatch()
        watch.observe(view(1, .member), now: at(1))
        watch.observe(view(2, .removed, .left), now: at(2))
        #expect(watch.figures.losses[peer].number == .none)
    }
}
