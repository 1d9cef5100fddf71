import FailoverPlanner
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("Where VMs should run, and where they start")
struct RuleTests {
    /// Four hosts of 1000 MiB; `db` runs on lab2.
    private func running(memoryMiB: Int = 100) -> (PoolFixture, RestartDecider) {
        var pool = PoolFixture(hostCount: 4)
        var decider = RestartDecider()
        pool.register("db", memoryMiB: memoryMiB, host: 1, with: &decider)
        pool.obey()
        pool.decide(&decider)
        return (pool, decider)
    }

    private func prefer(_ vm: String, _ host: Int) -> any Request {
        .rule(PlacementRule("r", .hosts, vms: [vm], hosts: ["lab\(host + 1)": 0]))
    }

    @Test("a lost VM is restarted on the host of its rule, not on the emptiest")
    func afterLoss() {
        var (pool, decider) = running()
        pool.reports[3]?.totalMiB = 5000
        #expect(pool.ask(prefer("db", 2), with: &decider)?.isAccepted == true)
        pool.remove(1)
        pool.certify(1)
        pool.decide(&decider)
        #expect(pool.place("db") == 2)
    }

    @Test("failure tolerance takes priority over a preferred host")
    func belowThePlan() {
        // On lab3 db would take the room that big needs when lab1 fails; lab4 has none for big.
        var (pool, decider) = running(memoryMiB: 500)
        pool.reports[3]?.totalMiB = 550
        pool.register("big", memoryMiB: 600, host: 0, with: &decider)
        pool.obey()
        pool.decide(&decider)
        let promise = PoolSettingsChange(["ha-host-failures-to-tolerate": "1"])
        #expect(pool.ask(promise, with: &decider)?.isAccepted == true)
        pool.ask(prefer("db", 2), with: &decider)
        pool.remove(1)
        pool.certify(1)
        pool.decide(&decider)
        #expect(pool.place("db") == 3)
    }

    @Test("a host that is named for one start counts once; the next start goes where the VM belongs")
    func starts() {
        var (pool, decider) = running()
        pool.ask(prefer("db", 2), with: &decider)
        func restart(on host: Int?) -> Int? {
            pool.ask(.stop(name: "db", isForced: false), with: &decider)
            pool.end("db", outcome: .stopped)
            for _ in 0..<2 { pool.decide(&decider) }
            pool.ask(.start(name: "db", host: host), with: &decider)
            pool.obey()
            pool.decide(&decider)
            return pool.place("db")
        }
        #expect(restart(on: nil) == 2)
        #expect(restart(on: 0) == 0)
        #expect(restart(on: nil) == 2)

    }

    @Test("rules follow a rename, a removal and a backup")
    func following() {
        var (pool, decider) = running()
        pool.ask(prefer("db", 2), with: &decider)
        var fresh = PoolFixture(hostCount: 4)
        fresh.ask(
            PoolBackup(pool.record, hosts: pool.liveset.hosts).matched(to: pool.liveset.hosts),
            with: &decider
        )
        #expect(fresh.record.settings.rules?.map(\.vms) == [["db"]])
        pool.record.rename("db", to: "data")
        #expect(pool.record.settings.rules?.map(\.vms) == [["data"]])
        pool.record.remove("data")
        #expect(pool.record.settings.rules == nil)
    }

    @Test("a start that would break the promise is refused, also of a VM that is bound to its host")
    func boundStart() {
        var pool = PoolFixture(hostCount: 2)
        var decider = RestartDecider()
        pool.register("db", memoryMiB: 800, host: 0, with: &decider)
        pool.obey()
        pool.decide(&decider)
        let promise = PoolSettingsChange(["ha-host-failures-to-tolerate": "1"])
        #expect(pool.ask(promise, with: &decider)?.isAccepted == true)
        var request = Registration.sample(name: "local", memoryMiB: 500, definition: "x")
        (request.spec.priority, request.isStarted, request.spec.isBound) = (.restart, false, true)
        #expect(pool.ask(request, with: &decider)?.isAccepted == true)
        let answer = pool.ask(.start(name: "local", host: nil), with: &decider)
        #expect(answer?.isAccepted == false)
        #expect(answer?.text.contains("could no longer tolerate 1 host failure") == true)
    }

    @Test("the plan counts what the hypervisor takes beside a guest's memory")
    func overhead() {
        var (pool, decider) = running()
        var request = Registration.sample(name: "web", memoryMiB: 100, definition: "x")
        var needs = GuestNeeds(uuid: "web")
        needs.overheadMiB = 80
        (request.needs, request.isStarted) = (needs, false)
        pool.ask(request, with: &decider)
        let saved = SavedPool(pool.record, liveset: pool.liveset, reports: pool.reports)
        #expect(saved.vms.map(\.sizeBytes) == [100 << 20, 180 << 20])
    }
}
