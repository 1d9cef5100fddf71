import DaemonAPI
import ManagerAPI
import Testing

@testable import ManagerCore

@Suite("A VM whose last definition is unknown is held [REC-3]")
struct LastDefinitionTests {
    @Test(
        "it is restarted only if its host reported under guard to the end",
        arguments: ["member", "disabled", "unguarded", nil]
    )
    func hostIsLost(lastPhase: String?) {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("db", host: 1, with: &decider)
        pool.decide(&decider)
        pool.obey()
        pool.decide(&decider)
        var facts = HostFacts(daemonError: "")
        facts.phase = lastPhase.flatMap(PhaseWord.init(rawValue:))
        pool.reports[1]?.facts = facts
        if lastPhase == nil { pool.reports[1] = nil }
        pool.remove(1)
        pool.certify(1)
        pool.decide(&decider)
        #expect(pool.startOrder("db")?.host != 1)
        let isHeld =
            pool.record.vm("db")?.preconditions.holds.contains { $0.ends(with: .hostReturned) } == true
        #expect(isHeld == (lastPhase != "member"))
        // The host is back, and has kept no change of that run.
        var (report, hypervisor) = (PoolFixture.report(1, number: 2), HypervisorReport())
        hypervisor.hasRecalled = true
        report.hypervisor = hypervisor
        pool.reports[1] = report
        pool.decide(&decider)
        #expect(
            pool.record.vm("db")?.preconditions.holds == []
                && pool.record.vm("db")?.preconditions.unreportedOrder == nil
        )
    }
}
