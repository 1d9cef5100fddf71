import DaemonAPI
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("The times of a failover")
struct FailoverTimesTests {
    private var pool = PoolFixture()
    private var decider = RestartDecider()

    /// lab2 ran the VM, fell silent at 1010 s, and was certified at 1040 s.
    ///
    /// The master decides at 1041 s.
    private mutating func lose(_ priority: RestartPriority, isSeen: Bool = true) {
        pool.register("db", priority: priority, host: 1, with: &decider)
        finishStart(after: 0)
        pool.remove(1)
        pool.certify(1)
        var loss = LossReport()
        (loss.index, loss.number, loss.removedIn) = (1, 1, pool.liveset.epoch)
        (loss.lastSignAtNanoseconds, loss.noticedAtNanoseconds) = (1_010_000_000_000, 1_015_000_000_000)
        (loss.removedAtNanoseconds, loss.certifiedAtNanoseconds) = (1_017_000_000_000, 1_040_000_000_000)
        (pool.liveset.losses, pool.seconds) = (isSeen ? [loss] : [], 1041)
        pool.decide(&decider)
    }

    private mutating func finishStart(after seconds: Double) {
        pool.seconds += seconds
        pool.obey()
        pool.decide(&decider)
    }

    private var phases: [Int]? { pool.record.history.entries.last?.failover?.phases.map(\.milliseconds) }

    @Test("the line that reports the VM running holds all five phases, and the totals count them")
    mutating func allPhases() {
        lose(.restart)
        finishStart(after: 2.5)
        #expect(phases == [5000, 2000, 23_000, 1000, 2500])
        let totals = pool.record.history.totals
        #expect(totals?.starts == ["requested": 1, "host-lost": 1])
        #expect(totals?.failovers["total"]?.sumMicroseconds == 33_500_000)
    }

    @Test("a manager that restarts during the start is at most a second off, and the total is exact")
    mutating func newManager() {
        lose(.restart)
        decider = RestartDecider()
        finishStart(after: 10)
        #expect(phases == [5000, 2000, 23_000, 2000, 9000])
    }

    @Test("a loss that the daemon did not see gives no times, and the start is still counted")
    mutating func unseen() {
        lose(.restart, isSeen: false)
        finishStart(after: 1)
        #expect(phases == nil && pool.record.history.totals?.starts["host-lost"] == 1)
    }

    @Test("an operator's later start of an unprotected VM is not a failover")
    mutating func laterStart() {
        lose(.unprotected)
        pool.seconds += 3600
        pool.ask(.start(name: "db", host: nil, overrides: nil), with: &decider)
        finishStart(after: 1)
        #expect(pool.startOrder("db")?.isRunning == true && pool.record.history.totals?.lastFailover == nil)
    }
}
