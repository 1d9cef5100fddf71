import DaemonAPI
import FailoverPlanner
import ManagerAPI
import Testing

@testable import ManagerCore

@Suite("High availability that is switched on again after a while")
struct RearmingPlanTests {
    private let plan = RearmingPlan(wallSeconds: 100, by: "ada")

    @Test("the plan is made before the pool is off, is noted then, and carried out when its time has come")
    func inTime() {
        #expect(plan.step(.active, wallSeconds: 1) == .wait)
        #expect(plan.step(.disabled, wallSeconds: 2) == .noteOff)
        var noted = plan
        noted.hasBeenOff = true
        #expect(noted.step(.disabled, wallSeconds: 99) == .wait)
        #expect(noted.step(.disabled, wallSeconds: 100) == .switchOn)
        #expect(noted.step(.enabling, wallSeconds: 101) == .switchOn)
        #expect(noted.step(.active, wallSeconds: 102) == .forget)
    }

    @Test("a pool that somebody switched on meanwhile is not armed later, when it was switched off for good")
    func faster() {
        var noted = plan
        noted.hasBeenOff = true
        #expect(noted.step(.enabling, wallSeconds: 50) == .wait)
        #expect(noted.step(.active, wallSeconds: 51) == .forget)
    }
}
