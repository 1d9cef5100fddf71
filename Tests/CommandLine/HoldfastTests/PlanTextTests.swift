import ManagerAPI
import Testing

@testable import Commands

@Suite("The planner's answer as text")
struct PlanTextTests {
    private func text(_ answer: PoolAnswer, failed: [String] = []) -> String {
        PlanText(answer: answer, failed: failed, ink: Ink(isColoured: false)).text
    }

    /// A pool that takes nothing more, and all of whose protected VMs have a place.
    private func answer(_ change: (inout PoolAnswer) -> Void) -> PoolAnswer {
        var answer = PoolAnswer()
        answer.planExists = true
        change(&answer)
        return answer
    }

    @Test("a VM that is bound to a lost host is named in the yes, and not said to have a place")
    func boundAndLost() {
        let answer = answer {
            ($0.notAgile, $0.notRestartable, $0.reasons) = (["m"], ["m"], ["m": "its disk is on lab1"])
        }
        let lines = text(answer, failed: ["lab1"]).split(separator: "\n")
        #expect(
            lines.first
                == "yes: every protected VM has a place once lab1 failed, except for VMs bound to one host: m"
        )
        #expect(lines.contains("  ! no place for m: its disk is on lab1"))
        #expect(lines.last?.contains("every protected VM is bound to one host") == true)
    }

    @Test("nothing breaks a pool without protected VMs but a failure of hosts that it does not have")
    func unprotected() {
        #expect(text(answer { _ in }).hasSuffix("nothing breaks it: no VM is protected"))
        let tooMany = answer { ($0.planExists, $0.failures, $0.maxFailures) = (false, 5, 3) }
        #expect(text(tooMany).hasSuffix("only 3 hosts are left that could fail"))
    }

    @Test(
        "failures are counted as people do",
        arguments: [(0, "without a failure"), (1, "with 1 failure"), (2, "with 2 failures")]
    )
    func counts(failures: Int, words: String) {
        var answer = PoolAnswer()
        answer.breach = PoolAnswer.Explanation(
            failures: failures,
            isProven: true,
            hosts: ["lab1"],
            vms: ["db"],
            missingBytes: 0,
            remedies: []
        )
        #expect(text(answer).contains("what breaks it \(words): lab1 fails, then no place for db"))
    }
}
