import LivesetEngine
import PoolModel
import SimulatorProof
import SimulatorScenarios
import SlowSuites
import Testing

@Suite("Clauses that are reached, and templates that hold", .enabled(if: Slow.runs, "\(Slow.reason)"))
struct CoverageTests {
    @Test("clauses that no run reached are reported first in the table")
    func unreachedIsReported() {
        var coverage = ClauseCoverage()
        var reached = ClauseSet()
        reached.insert(.view1Turn)
        coverage.add(reached)
        let table = CoverageTable(seeds: coverage)
        #expect(coverage.count(of: .view1Turn) == 1)
        #expect(table.unreached.count == Clause.allCases.count - 1)
        #expect(!table.unreached.contains(.view1Turn))
        #expect(table.percent == 0)
        let lines = table.text.split(separator: "\n")
        #expect(lines.last?.hasSuffix("VIEW-1 turn") == true)
        #expect(lines.count == Clause.allCases.count + 1)
    }

    @Test("marks are a union of sets, bit by bit")
    func sets() {
        var all = ClauseSet()
        for clause in Clause.allCases {
            #expect(!all.contains(clause))
            var one = ClauseSet()
            one.insert(clause)
            all.formUnion(one)
            #expect(all.contains(clause))
        }
        #expect(all.count == Clause.allCases.count)
    }

    @Test("a run reports which clauses its hosts have passed, daemons that ended included")
    func runsReport() {
        var plan = Swarm.Plan(seed: 5, hosts: 3)
        plan.faultTime = .seconds(20)
        let playback = Swarm.run(plan)
        #expect(playback.holds, Comment(rawValue: playback.failure ?? ""))
        for clause in [Clause.join3Enabling, .join3Active, .view2aWritten, .leaseSRound] {
            #expect(playback.reached.contains(clause), "\(clause)")
        }
    }

    @Test("names of templates are their own, and the same seed plays the same")
    func templates() {
        #expect(Set(Template.all.map(\.name)).count == Template.all.count)
        let first = Template.named("confirmed")?.run(seed: 3)
        let second = Template.named("confirmed")?.run(seed: 3)
        #expect(first?.failure == nil)
        #expect(first?.reached == second?.reached)
        #expect(first?.simulated == second?.simulated)
    }
}
