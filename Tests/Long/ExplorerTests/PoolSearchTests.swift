import LivesetEngine
import PoolModel
import SlowSuites
import Testing

@testable import Explorer

@Suite("The bounded search of whole engines", .enabled(if: Slow.runs, "\(Slow.reason)"))
struct PoolSearchTests {
    @Test("the times of a search are times that a daemon would accept")
    func timesAreSafe() throws { try PoolTimes.timing.check() }

    @Test("with one deviation anywhere no promise breaks", arguments: PoolCases.quick)
    func quickCases(tried: ExplorerCase) {
        let report = Explorer.run([tried], memoryLimit: 1 << 30).rows[0].report
        #expect(report.end == .exhausted, "\(tried.name), \(tried.bounds): \(report.path)")
        #expect(report.states > 100)
    }

    @Test("the explored paths reach the situations under test")
    func waysAreRich() {
        var reached = ClauseSet()
        for start in [PoolStart.whole, .joining, .leaving, .divided] {
            var search = PoolSearch(PoolPlan(hosts: 3, start: start, deviations: 1))
            _ = search.run()
            reached.formUnion(search.reached)
        }
        let wanted: [Clause] = [
            .dead1Sight, .dead2Certified, .dead3Certified, .leaseMLease, .leaseAAll, .view1Decided,
            .view5Member, .view6ByTime, .join1Adopted, .join1OpeningFailed, .leave1Written, .fault1Silent,
            .fault2OwnSide, .fault3HoldBegun, .lease2FirstRound, .inc1Kept, .leaseQTaken, .dead1Majority,
        ]
        for clause in wanted { #expect(reached.contains(clause), "\(clause)") }
    }

    @Test("watchdogs that break their promise are noticed, and the path there is reported")
    func brokenWorldIsNoticed() {
        var plan = PoolPlan(hosts: 2, start: .whole, deviations: 1)
        plan.watchdogLateness = .seconds(30)
        var search = PoolSearch(plan)
        let report = search.run()
        #expect(report.end == .violated)
        #expect(report.path.last?.hasPrefix("SAFE-1") == true, "\(report.path)")
        #expect(report.path.contains { $0.contains("***") })
        #expect(report.path.contains { $0.contains("certifies") })
    }

    @Test("a search that has no time or no memory says that it was cut")
    func cuts() {
        let plan = PoolPlan(hosts: 3, start: .whole, deviations: 2)
        var search = PoolSearch(plan)
        #expect(search.run(isOver: { _ in true }).end == .cut)
        #expect(Explorer.run([ExplorerCase(plan)], limit: .zero).unfinished == [ExplorerCase(plan)])
    }
}
