import DaemonAPI
import FailoverPlanner
import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

/// A pool in which guests move: what the hosts of a move report, step by step.
extension PoolFixture {
    /// The destination says that it has prepared.
    mutating func prepare(_ vm: String) {
        guard let startOrder = record.vm(vm)?.startOrders.last else { return }
        var guest = RunningGuest(
            name: vm,
            orderID: startOrder.orderID,
            state: .incoming,
            memoryMiB: 100,
            detail: "pid 2"
        )
        guest.address = "there"
        reports[startOrder.host]?.running.append(guest)
    }

    /// The source says that the guest is gone, or that it was not migrated.
    mutating func log(_ outcome: StartOrderResult.Outcome, of vm: String) {
        guard let source = record.vm(vm)?.startOrders.first,
            let next = record.vm(vm)?.startOrders.last
        else { return }
        let isGone = outcome != .notMigrated
        if isGone { reports[source.host]?.running.removeAll { $0.name == vm } }
        reports[source.host]?.results.append(
            StartOrderResult(
                orderID: isGone ? source.orderID : next.orderID,
                vm: vm,
                outcome: outcome,
                ranSeconds: 1000,
                cause: .reported(error: "the wire broke")
            )
        )
    }

    func hosts(_ vm: String) -> [Int] { record.vm(vm)?.startOrders.map(\.host) ?? [] }
}

@Suite("VMs that move")
struct MoveTests {
    private func running(on host: Int = 1) -> (PoolFixture, RestartDecider) {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("db", host: host, with: &decider)
        pool.obey()
        pool.decide(&decider)
        return (pool, decider)
    }

    @Test("source and destination both count before anything moves, and the destination alone at the end")
    func move() {
        var (pool, decider) = running()
        #expect(pool.ask(.move(name: "db", host: 2), with: &decider)?.isAccepted == true)
        #expect(pool.hosts("db") == [1, 2])
        #expect(pool.status("db") == .migrating(from: "lab2", to: "lab3"))
        pool.prepare("db")
        pool.decide(&decider)
        #expect(pool.hosts("db") == [1, 2])
        pool.log(.migratedOut, of: "db")
        pool.decide(&decider)
        #expect(pool.hosts("db") == [2])
        #expect(pool.startOrder("db")?.arrival?.stage == .freed)
        pool.reports[2]?.running[0].state = .running
        pool.decide(&decider)
        #expect(pool.startOrder("db")?.isRunning == true)
        #expect(pool.record.vm("db")?.migration.request == nil)
        #expect(pool.record.vm("db")?.health.failures == 0)
    }

    @Test("just after a new view, a move waits for the destination's report", arguments: [true, false])
    func moveInANewView(reports: Bool) {
        var (pool, _) = running()
        var decider = RestartDecider()
        pool.reports[2]?.epoch -= 1
        #expect(pool.ask(.move(name: "db", host: 2), with: &decider) == nil)
        if reports { pool.reports[2]?.epoch += 1 } else { pool.seconds += 3 }
        #expect(pool.ask(.move(name: "db", host: 2), with: &decider)?.isAccepted == reports)
    }

    @Test("a handover that fails leaves the VM where it is, and the other host clears away")
    func failedMove() {
        var (pool, decider) = running()
        pool.ask(.move(name: "db", host: 2), with: &decider)
        pool.prepare("db")
        pool.log(.notMigrated, of: "db")
        pool.decide(&decider)
        #expect(pool.record.vm("db")?.startOrders.last?.arrival?.stage == .withdrawn)
        let next = pool.record.vm("db")?.startOrders.last
        pool.reports[2]?.running = []
        if let next {
            pool.reports[2]?.results = [
                StartOrderResult(
                    orderID: next.orderID,
                    vm: "db",
                    outcome: .stopped,
                    ranSeconds: 0,
                    cause: .reported(error: "gone")
                )
            ]
        }
        pool.decide(&decider)
        #expect(pool.hosts("db") == [1])
        pool.seconds += 1000
        pool.decide(&decider)
        #expect(pool.hosts("db") == [1], "an operator's move is tried once")
    }

    @Test func aCancellationIsNamedIfTheDestinationReportsFirst() throws {
        var (pool, decider) = running()
        pool.ask(.move(name: "db", host: 2), with: &decider)
        pool.record.update("db") { $0.cancelMove(.cancelledByOperator) }
        let next = try #require(pool.record.vm("db")?.startOrders.last)
        pool.reports[2]?.results = [
            StartOrderResult(
                orderID: next.orderID,
                vm: "db",
                outcome: .ended,
                ranSeconds: 0,
                cause: .reported(error: "gone")
            )
        ]
        pool.decide(&decider)
        #expect(pool.hosts("db") == [1])
        #expect(
            pool.record.history.entries.contains { $0.text.hasSuffix("gone (the operator cancelled it)") }
        )
    }

    @Test("a source that dies without its word is certified first, and the half that arrived is never run")
    func sourceDies() {
        var (pool, decider) = running()
        pool.ask(.move(name: "db", host: 2), with: &decider)
        pool.prepare("db")
        pool.remove(1)
        pool.decide(&decider)
        #expect(pool.hosts("db") == [1, 2])
        pool.certify(1)
        pool.decide(&decider)
        #expect(pool.hosts("db") == [2])
        pool.decide(&decider)
        #expect(pool.startOrder("db")?.arrival?.stage == .withdrawn)
        pool.reports[2]?.running = []
        pool.end("db", outcome: .stopped)
        pool.decide(&decider)
        #expect(pool.startOrder("db")?.cause == .hostLost)
        #expect(pool.startOrder("db")?.arrival == nil)
        #expect(pool.startOrder("db")?.proofs.map(\.clause) == [.leaseExpiry])
    }

    @Test("a source's word counts on after its death, and under the next master")
    func wordOfTheDead() {
        var (pool, decider) = running()
        pool.ask(.move(name: "db", host: 2), with: &decider)
        pool.prepare("db")
        pool.log(.migratedOut, of: "db")
        pool.remove(1)
        pool.certify(1)
        var next = RestartDecider()
        pool.decide(&next)
        #expect(pool.hosts("db") == [2])
        #expect(pool.startOrder("db")?.arrival?.stage == .freed)
        #expect(pool.startOrder("db")?.arrival?.epoch == pool.liveset.epoch)
    }

    @Test("maintenance moves every VM away, protected ones first, and ends with an empty host")
    func maintenance() {
        var (pool, decider) = running()
        pool.register("scratch", priority: .unprotected, host: 1, with: &decider)
        pool.obey()
        pool.decide(&decider)
        pool.record.settings.parallelMoves = 1
        let answer = pool.ask(MaintenanceRequest(host: 1, isOn: true), with: &decider)
        #expect(answer?.text.contains("2 VMs move") == true)
        #expect(pool.hosts("db").count == 2)
        #expect(pool.hosts("scratch") == [1])
        for name in ["db", "scratch"] {
            pool.prepare(name)
            pool.log(.migratedOut, of: name)
            pool.decide(&decider)
            for host in 0..<3 {
                for index in pool.reports[host]?.running.indices ?? 0..<0 {
                    pool.reports[host]?.running[index].state = .running
                }
            }
            pool.decide(&decider)
            pool.decide(&decider)
        }
        #expect(!pool.record.vms.contains { $0.startOrders.contains { $0.host == 1 } })
        pool.register("new", host: 1, with: &decider)
        #expect(pool.place("new") != 1)
        var off = MaintenanceRequest(host: 1, isOn: false)
        off.movesBack = true
        pool.ask(off, with: &decider)
        pool.decide(&decider)
        #expect(pool.record.maintenance == nil)
        #expect(pool.record.vm("db")?.startOrders.last?.host == 1)
    }

    @Test("a host whose VMs cannot all leave is not taken into maintenance, and each is named")
    func stuck() {
        var (pool, decider) = running()
        let settings = VMSettingsChange(name: "db", settings: ["agile": "false"])
        pool.ask(settings, with: &decider)
        let answer = pool.ask(MaintenanceRequest(host: 1, isOn: true), with: &decider)
        #expect(answer?.isAccepted == false)
        #expect(answer?.text.contains("db (the operator says that it is bound to its host)") == true)
        #expect(
            pool.ask(.move(name: "db", host: 2), with: &decider)?.text.contains("cannot leave lab2") == true
        )
    }
    @Test("each obstacle to an evacuation is named: no memory, a pause, an unmanaged guest")
    func stuckReasons() {
        var (pool, decider) = running()
        for host in [0, 2] { pool.run("filler\(host)", on: host, by: nil, memoryMiB: 950) }
        let on = MaintenanceRequest(host: 1, isOn: true)
        #expect(
            pool.ask(on, with: &decider)?.text.contains("db (needs 100 MiB; lab1 has 50 MiB free") == true
        )
        for host in [0, 2] { pool.reports[host]?.running = [] }
        pool.reports[1]?.running[0].state = .paused
        pool.run("stranger", on: 1, by: nil)
        let answer = pool.ask(on, with: &decider)
        #expect(answer?.isAccepted == false)
        #expect(answer?.text.contains("db (somebody paused it") == true)
        #expect(answer?.text.contains("stranger (the pool does not know it") == true)
        let move = pool.ask(.move(name: "db", host: 2), with: &decider)
        #expect(move?.text.contains("cannot leave lab2: somebody paused it") == true)
    }

    @Test("a protected VM that fits nowhere blocks no move, because the move may free capacity for it")
    func makesRoom() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        for (name, size, host) in [("a", 300, 0), ("big", 900, 1), ("b", 300, 2)] {
            pool.register(name, memoryMiB: size, host: host, with: &decider)
            pool.obey()
            pool.decide(&decider)
        }
        pool.remove(1)
        pool.certify(1)
        pool.decide(&decider)
        #expect(pool.place("big") == nil)
        pool.ask(.move(name: "a", host: 2), with: &decider)
        #expect(pool.hosts("a") == [0, 2])
        pool.prepare("a")
        pool.log(.migratedOut, of: "a")
        pool.decide(&decider)
        pool.decide(&decider)
        #expect(pool.place("big") == 0)
    }

    @Test("a restart that has a place comes before every move, and the VM that waits for it says so")
    func restartsFirst() {
        var pool = PoolFixture()
        var decider = RestartDecider()
        pool.register("second", order: 1, host: 1, with: &decider)
        pool.register("first", order: 0, delay: 30, host: 1, with: &decider)
        pool.register("web", host: 2, with: &decider)
        pool.obey()
        pool.decide(&decider)
        pool.seconds += 100
        pool.remove(1)
        pool.certify(1)
        pool.decide(&decider)
        pool.ask(.move(name: "web", host: 0), with: &decider)
        #expect(pool.hosts("web") == [2])
        #expect(
            pool.message("web")
                == "runs on lab3; it is to move, and waits: second is restarted first"
        )
        pool.obey()
        pool.decide(&decider)
        pool.seconds += 31
        pool.decide(&decider)
        #expect(pool.place("second") != nil)
        #expect(pool.hosts("web") == [2, 0])
    }
}
