import ManagerAPI
import Testing

@testable import ManagerCore

@Suite("The operator restarts a VM")
struct RestartRequestTests {
    private var lab = RunningPool(["a": (0, 100), "b": (0, 100)])

    private var request: RestartRequest {
        RestartRequest(name: "a", orderID: lab.pool.startOrder("a").map { "\($0.orderID)" })
    }

    @Test(
        "the VM starts again on its host after it has stopped, and only once",
        arguments: ["restart", "best-effort", ""]
    )
    mutating func once(priority: String) {
        lab.ask(VMSettingsChange(name: "a", settings: ["ha-restart-priority": priority]))
        let request = request
        #expect(lab.ask(request) == nil)
        lab.wait(3)
        #expect(lab.pool.startOrder("a")?.mustStop == true)
        #expect(request.progress(lab.reports.transaction(lab.pool.record)).state == .working)
        lab.pool.end("a", outcome: .stopped)
        lab.wait(1)
        lab.settle()
        #expect(lab.pool.place("a") == 0 && lab.pool.startOrder("a")?.mustStop == nil)
        #expect(request.progress(lab.reports.transaction(lab.pool.record)).state == .done)
        #expect(lab.ask(request)?.contains("since you asked") == true)
    }

    @Test("the VM starts elsewhere if its host dies during the shutdown")
    mutating func hostDies() {
        lab = RunningPool(["a": (1, 100)])
        lab.ask(request)
        lab.lose(1)
        lab.wait(1)
        #expect([0, 2].contains(lab.pool.place("a")) && lab.pool.startOrder("a")?.mustStop == nil)
    }

    @Test("a VM that migrates or is being stopped is not restarted")
    mutating func refusals() {
        let request = request
        lab.ask(MigrateRequest(name: "a", host: 1))
        #expect(lab.ask(request)?.contains("being moved") == true)
        lab.ask(StopRequest(name: "a"))
        #expect(lab.ask(request)?.contains("does not run") == true)
    }
}
