import ManagerAPI
import Testing

@testable import ManagerCore

@Suite("Emptying a host whose VMs do not migrate, and shutting the pool down")
struct EmptyingTests {
    private func failMigration(_ lab: inout RunningPool) throws {
        for _ in 0..<120 where lab.target("a") == nil { lab.wait(1) }
        let order = try #require(lab.pool.record.vm("a")?.startOrders.last { $0.arrival != nil })
        func result(_ outcome: StartOrderResult.Outcome, _ text: String) -> StartOrderResult {
            StartOrderResult(orderID: order.orderID, vm: "a", outcome: outcome, ranSeconds: 0, text: text)
        }
        // The destination is first, and does not know why.
        lab.pool.reports[0]?.running[0].state = .leaving
        lab.pool.reports[order.host]?.results.append(result(.ended, "its emulator ended"))
        lab.wait(1)
        lab.pool.reports[0]?.running[0].state = .running
        lab.pool.reports[0]?.results.append(result(.notMigrated, "extra features: ht"))
        lab.wait(1)
    }

    @Test("maintenance gives up after three failed migrations, says why, and restarts the VM if allowed")
    func failedMigrations() throws {
        var lab = RunningPool(hosts: 2, ["a": (0, 100)])
        var request = MaintenanceRequest(host: 0, isOn: true)
        lab.ask(.maintenance(request))
        for _ in 0..<3 { try failMigration(&lab) }
        lab.wait(400)
        #expect(
            lab.target("a") == nil && lab.note("a").contains("3 migrations have failed: extra features: ht")
        )
        #expect(lab.reports.evacuation(of: 0)?.steps.first?.isGivenUp == true)
        request.restarts = true
        lab.ask(.maintenance(request))
        try failMigration(&lab)
        #expect(lab.pool.startOrder("a")?.mustStop == true)
        lab.pool.end("a", outcome: .stopped)
        lab.wait(1)
        #expect(lab.pool.place("a") == 1)
    }

    @Test("--restart stops no VM that could not start elsewhere")
    func nowhere() {
        var lab = RunningPool(hosts: 2, ["a": (0, 100)])
        lab.ask(.set(VMSettingsChange(name: "a", settings: ["agile": "false"])))
        var request = MaintenanceRequest(host: 0, isOn: true)
        request.restarts = true
        #expect(lab.ask(.maintenance(request))?.contains("to which it is bound") == true)
    }

    @Test("maintenance waits for a backup")
    func backup() {
        var lab = RunningPool(hosts: 2, ["a": (0, 100)])
        lab.inspect(0) { $0.jobs = ["a": "a backup job"] }
        #expect(lab.reports.evacuation(of: 0)?.steps.first?.waitsFor == "a backup job")
        #expect(lab.ask(.maintenance(MaintenanceRequest(host: 0, isOn: true))) == nil)
        #expect(lab.target("a") == nil && lab.note("a").contains("a backup job has to end"))
        lab.inspect(0) { $0.jobs = nil }
        lab.wait(1)
        #expect(lab.target("a") == 1)
    }

    @Test("the last group stops first, and a slow one does not use up the time of the others")
    func shutdown() {
        var lab = RunningPool(["db": (0, 100), "app": (1, 100), "web": (2, 100)])
        for (order, vm) in ["db", "app", "web"].enumerated() {
            lab.ask(.set(VMSettingsChange(name: vm, settings: ["order": "\(order)"])))
        }
        var request = MaintenanceRequest(host: 0, isOn: true)
        request.poolShutdown = PoolShutdown(limitSeconds: 60, powersOff: true)
        request.boots = lab.pool.reports.mapValues(\.boot)
        lab.ask(.maintenance(request))
        func graces() -> [Int?] { ["db", "app", "web"].map { lab.pool.startOrder($0)?.graceSeconds } }
        #expect(graces() == [nil, nil, 15])
        lab.wait(4)
        lab.pool.end("web", outcome: .stopped)
        lab.wait(1)
        #expect(graces() == [nil, 30, nil])
        // The host of app hangs.
        lab.wait(34)
        #expect(graces()[0] == nil)
        lab.wait(1)
        #expect(graces()[0] == 15)
        lab.wait(45)
        #expect(lab.pool.record.maintenance?.allSatisfy { $0.poolShutdown?.isOverdue == true } == true)
        request.isOn = false
        lab.ask(.maintenance(request))
        lab.wait(1)
        #expect(lab.pool.record.maintenance == nil && lab.pool.place("web") == 2)
    }
}
