import ManagerAPI
import Testing

@testable import ManagerCore

@Suite("The master runs a sequence of requests")
struct SequenceTests {
    private var lab = RunningPool(["db": (0, 100), "web": (1, 100)])
    private var outcome: RequestProgress? { lab.pool.record.sequence?.outcome }

    private func verification(of row: Int) -> SequenceRequest {
        SequenceRequest(verifying: "lab\(row + 1)", row: row, levels: [1], tester: "lab2", token: "t")
    }

    @Test("a step begins when the one before is done, also under a master that has just begun")
    mutating func inTurn() {
        let steps = [MigrateRequest(name: "db", host: 2), MigrateRequest(name: "web", host: 2)]
        #expect(lab.ask(SequenceRequest(.rebalance, token: "t", steps: steps)) == nil)
        lab.decider = RestartDecider()
        lab.wait(3)
        #expect(lab.pool.record.vms.map(\.isMoving) == [true, false])
        #expect(
            lab.ask(SequenceRequest(.rebalance, token: "u", steps: steps))?.contains("must end first") == true
        )
    }

    @Test("a refused step ends the sequence, and no later one is taken")
    mutating func refusedStep() {
        let steps = [MigrateRequest(name: "db", host: 0), MigrateRequest(name: "web", host: 2)]
        lab.ask(SequenceRequest(.rebalance, token: "t", steps: steps))
        lab.wait(3)
        #expect(outcome == RequestProgress(.failed, "'db' runs on lab1 already"))
        #expect(lab.pool.record.vms.map(\.isMoving) == [false, false])
    }

    @Test(
        "the host of a verification comes back, however that ends",
        arguments: ["passes", "fails", "is silent"]
    )
    mutating func cleanup(tester: String) {
        lab.ask(verification(of: 2))
        lab.wait(4)
        #expect(lab.pool.record.isInMaintenance(2) && lab.pool.view.tasks.map(\.id) == ["t-1"])
        if tester == "is silent" {
            lab.pool.silent = [1]
        } else {
            lab.pool.reports[1]?.answers = [
                HostAnswer(id: "t-1", isAccepted: tester == "passes", text: tester)
            ]
        }
        lab.wait(4)
        #expect(!lab.pool.record.isInMaintenance(2))
        #expect(outcome?.state == (tester == "passes" ? .done : .failed))
    }

    @Test("a host that cannot be emptied is not switched, and no cleanup follows")
    mutating func refusedEmptying() {
        lab.pool.record.update("db") { $0.spec.isBound = true }
        lab.ask(verification(of: 0))
        lab.wait(4)
        #expect(outcome?.message.contains("cannot be emptied") == true)
        #expect(!lab.pool.record.history.entries.contains { $0.text.contains("end a host's maintenance") })
    }
}
