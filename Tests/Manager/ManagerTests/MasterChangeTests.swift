import DaemonAPI
import FailoverPlanner
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("A master that follows another")
struct MasterChangeTests {
    @Test(
        "the former master's unexecuted start order is void once its host shows the new epoch"
    )
    func masterChange() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("db", host: 1, with: &decider)
        let old = pool.startOrder("db")
        pool.nextEpoch()
        pool.reports[1]?.epoch -= 1
        var next = RestartDecider()
        pool.decide(&next)
        #expect(pool.startOrder("db") == old)
        pool.reports[1]?.epoch += 1
        pool.decide(&next)
        #expect(pool.startOrder("db")?.cause == .orderVoid)
        #expect(pool.startOrder("db")?.orderID.epoch == pool.liveset.epoch)
    }

    @Test("the next master sees a start order that was executed before the change as running")
    func masterChangeRunning() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("db", host: 1, with: &decider)
        pool.obey()
        pool.nextEpoch()
        pool.reports[1]?.epoch -= 1
        var next = RestartDecider()
        pool.decide(&next)
        #expect(pool.startOrder("db")?.isRunning == true)
        #expect(pool.place("db") == 1)
    }

    @Test(
        "a host that runs a VM with no recorded host gets the start order, and no other host starts it"
    )
    func found() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.liveset.poolState = .enabling
        pool.register("db", with: &decider)
        pool.liveset.poolState = .active
        pool.run("db", on: 2, by: StartOrderID(epoch: 6, number: 9))
        pool.decide(&decider)
        #expect(pool.startOrder("db")?.host == 2)
        #expect(pool.startOrder("db")?.cause == .found)
        #expect(pool.record.history.entries.contains { $0.kind == .found })
    }

    @Test("with a record area unreadable nothing is started before every host that may be alive has reported")
    func doubt() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.unverifiedBefore = pool.record.version
        pool.reports[2]?.seen = .zero
        pool.register("db", with: &decider)
        #expect(pool.place("db") == nil)
        #expect(pool.record.vm("db")?.wait == .recordUnverified(hosts: ["lab3"], isRestored: false))
        pool.reports[2] = PoolFixture.report(2)
        pool.decide(&decider)
        #expect(pool.place("db") != nil)
    }
}
