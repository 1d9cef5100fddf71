import FailoverPlanner
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("VMs that somebody starts, saves or moves past the pool")
struct UnmanagedGuestTests {
    /// `db` runs on lab2.
    private func running(_ priority: RestartPriority = .restart) -> (PoolFixture, RestartDecider) {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("db", priority: priority, host: 1, with: &decider)
        pool.obey()
        pool.decide(&decider)
        return (pool, decider)
    }

    private func agent(of host: Int, _ pool: PoolFixture) -> OrderFollower {
        var agent = OrderFollower(host: host, boot: "boot-\(host)", previous: nil)
        var liveset = pool.liveset
        liveset.own = host
        agent.learn(liveset)
        agent.learn(pool.record)
        return agent
    }

    /// `db` as a driver lists it.
    private func listed(by orderID: StartOrderID?) -> [ListedGuest] {
        let guest = RunningGuest(
            name: "db",
            orderID: orderID,
            state: .running,
            memoryMiB: 100,
            detail: "pid 1"
        )
        return [ListedGuest(guest: guest, number: orderID == nil ? nil : 1)]
    }

    @Test("one that was sent away by hand is not started a second time, and is on again where it is found")
    func movedByHand() {
        var (pool, decider) = running()
        pool.end("db", outcome: .saved)
        for _ in 0..<3 {
            pool.decide(&decider)
            pool.seconds += 1000
        }
        #expect(pool.place("db") == nil)
        let line = pool.record.history.entries.last { $0.kind == .leftOff }
        #expect(line?.text.contains("'holdfast vm start db'") == true)
        pool.run("db", on: 2, by: nil)
        pool.decide(&decider)
        #expect(pool.place("db") == 2)
        #expect(pool.record.vm("db")?.desired.isOn == true)
    }

    @Test(
        "one that another host runs by now stays on there, whatever its former host says of its end",
        arguments: [StartOrderResult.Outcome.saved, .ended, .shutDown]
    )
    func foundFirst(outcome: StartOrderResult.Outcome) {
        var (pool, decider) = running(.unprotected)
        pool.run("db", on: 2, by: nil)
        pool.decide(&decider)
        #expect(pool.hosts("db") == [1, 2])
        pool.end("db", outcome: outcome)
        pool.decide(&decider)
        #expect(pool.hosts("db") == [2])
        #expect(pool.record.vm("db")?.desired.isOn == true)
    }

    @Test("the paused emulator of a VM that is off is shown, and only a new forced stop ends it")
    func pausedEmulator() throws {
        var (pool, decider) = running()
        pool.ask(.stop(name: "db", isForced: true), with: &decider)
        pool.end("db", outcome: .stopped)
        pool.decide(&decider)
        pool.run("db", on: 1, by: nil)
        pool.reports[1]?.running[0].state = .paused
        pool.decide(&decider)
        #expect(pool.startOrder("db") == nil)
        #expect(pool.status("db") == .offWithEmulator(host: "lab2"))
        let gentle = pool.ask(.stop(name: "db", isForced: false), with: &decider)
        #expect(gentle?.isAccepted == false)
        pool.ask(.stop(name: "db", isForced: true), with: &decider)
        #expect(pool.record.vm("db")?.desired.isOn == false)
        let order = try #require(pool.startOrder("db"))
        var agent = agent(of: 1, pool)
        let actions = agent.actions(listed(by: order.orderID))
        #expect(actions == [.kill(vm: "db", why: "the operator stops it by force")])
    }

    @Test("one that is off and is started by hand is not stopped, gets an order, and can be stopped by it")
    func restored() throws {
        var (pool, decider) = running()
        pool.end("db", outcome: .saved)
        pool.decide(&decider)
        #expect(pool.record.vm("db")?.desired.isOn == false)
        pool.run("db", on: 1, by: nil)
        var agent = agent(of: 1, pool)
        let before = agent.actions(listed(by: nil))
        #expect(before.isEmpty)
        pool.decide(&decider)
        agent.learn(pool.record)
        let startOrder = try #require(pool.startOrder("db"))
        let taking = agent.actions(listed(by: nil))
        #expect(
            taking == [
                .adopt(
                    GuestSpec(try #require(pool.record.vm("db")), startOrder, definition: "sleep db"),
                    startOrder
                )
            ]
        )
        let after = agent.actions(listed(by: startOrder.orderID))
        #expect(after.isEmpty)
        pool.ask(.stop(name: "db", isForced: true), with: &decider)
        agent.learn(pool.record)
        let stopping = agent.actions(listed(by: startOrder.orderID))
        #expect(stopping == [.kill(vm: "db", why: "the operator stops it by force")])
    }

    @Test(
        "one that was found running and is gone without a word is reported as ended, not started by its host"
    )
    func goneUnseen() {
        var (pool, decider) = running()
        pool.end("db", outcome: .saved)
        pool.decide(&decider)
        pool.run("db", on: 1, by: nil)
        pool.decide(&decider)
        var agent = agent(of: 1, pool)
        let isIdle = agent.actions([]).isEmpty
        #expect(isIdle)
        #expect(agent.results.map(\.orderID) == pool.startOrder("db").map { [$0.orderID] })
        #expect(agent.results.map(\.outcome) == [.ended])
    }

    @Test("one that runs is taken over as it is, also when it is registered without a start")
    func registeredRunning() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.run("web", on: 2, by: nil)
        var request = Registration.sample(name: "web", memoryMiB: 100, definition: "x")
        request.isStarted = false
        let answer = pool.ask(request, with: &decider)
        #expect(answer?.text == "added; it runs on lab3 already, and keeps running there")
        #expect(pool.place("web") == 2)
        #expect(pool.record.vm("web")?.desired.isOn == true)
    }

    @Test("a VM that an operator stopped stays off, even if the record had lost its start order")
    func orderedAndStopped() {
        var (pool, decider) = running()
        pool.ask(.stop(name: "db", isForced: false), with: &decider)
        pool.end("db", outcome: .stopped)
        pool.decide(&decider)
        pool.run("db", on: 2, by: StartOrderID(epoch: 6, number: 9))
        pool.decide(&decider)
        #expect(pool.place("db") == 2)
        #expect(pool.record.vm("db")?.desired.isOn == false)
    }

    @Test("a device that its definition names binds a VM to its host, running or off")
    func bound() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        var request = Registration.sample(name: "db", memoryMiB: 100, definition: "x")
        var needs = GuestNeeds(uuid: "db")
        needs.migrationBlocker = .passedThrough(device: "0000:03:00.0")
        (request.spec.priority, request.host, request.needs) = (.restart, 1, needs)
        pool.ask(request, with: &decider)
        func isAgile() -> Bool? {
            SavedPool(pool.record, liveset: pool.liveset, reports: pool.reports).vms.first?.agile
        }
        #expect(isAgile() == false)
        pool.obey()
        pool.decide(&decider)
        #expect(isAgile() == false)
        #expect(pool.ask(.move(name: "db", host: 2), with: &decider)?.text.contains("0000:03:00.0") == true)
    }
}
