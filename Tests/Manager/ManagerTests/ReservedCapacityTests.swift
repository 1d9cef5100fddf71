import FailoverPlanner
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("Best-effort VMs leave room for the failures that are still to come")
struct ReservedCapacityTests {
    /// Four hosts of 1000 MiB: lab2 and lab3 run a protected VM of 600 MiB each, lab4 a best-effort one.
    ///
    /// lab4 is lost. lab1 is empty, and the only place for what lab2 or lab3 runs.
    private func afterLoss(promised: Int, bestEffortMiB: Int = 600) -> PoolFixture {
        afterLoss(promised, bestEffortMiB).pool
    }

    private func afterLoss(_ promised: Int, _ bestEffortMiB: Int)
        -> (pool: PoolFixture, decider: RestartDecider)
    {
        var pool = PoolFixture(hostCount: 4)
        var decider = RestartDecider()
        pool.register("db", memoryMiB: 600, host: 1, with: &decider)
        pool.register("web", memoryMiB: 600, host: 2, with: &decider)
        pool.register("batch", memoryMiB: bestEffortMiB, priority: .bestEffort, host: 3, with: &decider)
        pool.obey()
        pool.decide(&decider)
        pool.record.settings.failuresToTolerate = promised
        pool.remove(3)
        pool.certify(3)
        for _ in 0..<3 { pool.decide(&decider) }
        return (pool, decider)
    }

    @Test("capacity is reserved for one more failure, and the reason is reported")
    func isHeld() {
        let pool = afterLoss(promised: 2)
        #expect(pool.place("batch") == nil)
        #expect(pool.record.vm("batch")?.wait == .capacityReserved)
    }

    @Test("a small one fits beside what would have to be restarted")
    func smallOneStarts() {
        #expect(afterLoss(promised: 2, bestEffortMiB: 300).place("batch") != nil)
    }

    @Test("an operator's word starts it all the same, and so does more memory")
    func isReleased() {
        var (pool, decider) = afterLoss(2, 600)
        var (other, otherDecider) = (pool, decider)
        pool.ask(.start(name: "batch", host: nil), with: &decider)
        #expect(pool.place("batch") != nil)
        other.reports[1]?.totalMiB = 2000
        other.decide(&otherDecider)
        #expect(other.place("batch") != nil)
    }

    @Test("with no more failure to come it takes what there is")
    func isStarted() {
        #expect(afterLoss(promised: 1).place("batch") == 0)
    }
}
