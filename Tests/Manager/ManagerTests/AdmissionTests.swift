import FailoverPlanner
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("The pool keeps the failures that it promised")
struct AdmissionTests {
    /// Three hosts of 1000 MiB with one VM of 600 MiB each on two of them: one failure holds.
    private func pool() -> (PoolFixture, RestartDecider) {
        var pool = PoolFixture()
        var decider = RestartDecider()
        for (name, host) in [("a", 0), ("b", 1)] {
            pool.register(name, memoryMiB: 600, host: host, with: &decider)
            pool.obey()
            pool.decide(&decider)
        }
        return (pool, decider)
    }

    private func promise(_ failures: Int) -> any Request {
        PoolSettingsChange(["ha-host-failures-to-tolerate": failures < 0 ? "none" : "\(failures)"])
    }

    @Test("a running VM counts with the memory that it started with")
    func loweredMemory() {
        var (pool, decider) = pool()
        pool.ask(VMSettingsChange(name: "a", settings: ["memory": "100"]), with: &decider)
        let saved = SavedPool(pool.record, liveset: pool.liveset, reports: pool.reports)
        #expect(saved.hosts.map { $0.memoryOverheadBytes >> 20 } == [500, 0, 0])
    }

    @Test("a promise that does not hold is refused, with what breaks it")
    func promises() {
        var (pool, decider) = pool()
        #expect(pool.ask(promise(1), with: &decider)?.isAccepted == true)
        let refusal = pool.ask(promise(2), with: &decider)
        #expect(refusal?.isAccepted == false)
        #expect(refusal?.text.contains("could no longer tolerate 2 host failures") == true)
        #expect(pool.record.settings.failuresToTolerate == 1)
        #expect(pool.ask(promise(-1), with: &decider)?.isAccepted == true)
        #expect(pool.record.settings.failuresToTolerate == nil)
    }

    @Test("what would break the promise is refused, unless over-commitment is allowed")
    func refused() {
        var (pool, decider) = pool()
        pool.ask(promise(1), with: &decider)
        var request = Registration.sample(name: "c", memoryMiB: 600, definition: "x")
        for priority in [RestartPriority.restart, .unprotected] {
            request.spec.priority = priority
            let answer = pool.ask(request, with: &decider)
            #expect(answer?.isAccepted == false)
            #expect(answer?.text.contains("could no longer tolerate 1 host failure") == true)
        }
        request.spec.memoryMiB = 100
        #expect(pool.ask(request, with: &decider)?.isAccepted == true)
        let settings = PoolSettingsChange(["ha-allow-overcommit": "true"])
        pool.ask(settings, with: &decider)
        (request.name, request.spec.memoryMiB) = ("d", 600)
        request.needs?.uuid = "d"
        #expect(pool.ask(request, with: &decider)?.isAccepted == true)
    }

    @Test("after a failure that the pool was to take, nothing is refused for the promise that is used up")
    func usedUp() {
        var (pool, decider) = pool()
        pool.ask(promise(1), with: &decider)
        pool.remove(1)
        pool.certify(1)
        pool.decide(&decider)
        pool.obey()
        pool.decide(&decider)
        #expect(pool.place("b") == 2 && isOvercommitted(pool) == true)
        var request = Registration.sample(name: "c", memoryMiB: 100, definition: "x")
        request.spec.priority = .restart
        #expect(pool.ask(request, with: &decider)?.isAccepted == true)
        #expect(pool.ask(promise(2), with: &decider)?.isAccepted == false)
    }

    /// What alerts and `pool status` say.
    private func isOvercommitted(_ pool: PoolFixture) -> Bool? {
        let saved = SavedPool(expecting: pool.record, liveset: pool.liveset, reports: pool.reports)
        return PoolOutlook(saved, failuresToTolerate: pool.record.failuresToTolerateNow)?.isOvercommitted
    }

    private func maintenance(_ host: Int) -> any Request {
        MaintenanceRequest(host: host, isOn: true)
    }

    @Test(
        "a host away for maintenance is one of the failures to take: for admission, alerts and status alike"
    )
    func maintenance() {
        var (pool, decider) = pool()
        pool.ask(promise(1), with: &decider)
        #expect(pool.ask(maintenance(0), with: &decider)?.isAccepted == true)
        #expect(pool.record.vm("a")?.startOrders.map(\.host) == [0, 2])
        #expect(isOvercommitted(pool) == false, "while its VM moves")
        pool.prepare("a")
        pool.log(.migratedOut, of: "a")
        pool.decide(&decider)
        #expect(pool.place("a") == 2)
        #expect(isOvercommitted(pool) == false, "once it is empty")
        #expect(pool.record.settings.failuresToTolerate == 1)
        #expect(pool.record.failuresToTolerateNow == 0)
    }

    @Test("a promise of one failure lets one host go for maintenance, and no second one")
    func secondMaintenance() {
        var pool = PoolFixture(hostCount: 4)
        var decider = RestartDecider()
        pool.register("a", host: 1, with: &decider)
        pool.obey()
        pool.decide(&decider)
        pool.ask(promise(1), with: &decider)
        for _ in 0..<2 { #expect(pool.ask(maintenance(1), with: &decider)?.isAccepted == true) }
        let second = pool.ask(maintenance(2), with: &decider)
        #expect(second?.isAccepted == false)
        #expect(second?.text.contains("away for maintenance already: lab2;") == true)
        pool.ask(promise(-1), with: &decider)
        #expect(pool.ask(maintenance(2), with: &decider)?.isAccepted == true)
    }

    @Test("VMs that nobody protects take memory where maintenance sends them")
    func unprotectedMoves() {
        // Once two VMs of 500 MiB have left lab2, no host has 600 MiB left for p.
        var pool = PoolFixture(hostCount: 4)
        var decider = RestartDecider()
        pool.register("p", memoryMiB: 600, host: 0, with: &decider)
        for name in ["u", "v"] {
            pool.register(name, memoryMiB: 500, priority: .unprotected, host: 1, with: &decider)
        }
        pool.obey()
        pool.decide(&decider)
        #expect(pool.ask(promise(2), with: &decider)?.isAccepted == true)
        let answer = pool.ask(maintenance(1), with: &decider)
        #expect(answer?.text.contains("could no longer tolerate 1 host failure: lab1 fails") == true)
    }

    @Test("a lost VM goes where the pool can still take the next failure")
    func placedByPlan() {
        // The emptiest host is the one whose room the next failure needs.
        var pool = PoolFixture(hostCount: 4)
        var decider = RestartDecider()
        for (name, size, host) in [("a", 500, 0), ("b", 300, 1), ("lost", 300, 3)] {
            pool.register(name, memoryMiB: size, host: host, with: &decider)
            pool.obey()
            pool.decide(&decider)
        }
        pool.ask(promise(1), with: &decider)
        pool.remove(3)
        pool.certify(3)
        pool.decide(&decider)
        let saved = SavedPool(pool.record, liveset: pool.liveset, reports: pool.reports)
        let outlook = PoolOutlook(saved, failuresToTolerate: 1)
        #expect(pool.place("lost") != nil)
        #expect(outlook?.isOvercommitted == false)
    }

    @Test("a guest that shuts itself down is started again, unless it is to stay off")
    func guestShutdown() {
        var (pool, decider) = pool()
        pool.end("a", outcome: .shutDown)
        pool.decide(&decider)
        #expect(pool.place("a") == 0)
        pool.obey()
        pool.decide(&decider)
        let settings = VMSettingsChange(name: "a", settings: ["on-guest-shutdown": "stay-off"])
        pool.ask(settings, with: &decider)
        pool.end("a", outcome: .shutDown)
        pool.decide(&decider)
        #expect(pool.place("a") == nil)
        #expect(pool.record.vm("a")?.desired.isOn == false)
        pool.end("b", outcome: .saved)
        pool.decide(&decider)
        pool.decide(&decider)
        #expect(pool.place("b") == nil)
    }
}
