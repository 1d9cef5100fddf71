import DaemonAPI
import Health
import ManagerAPI
import Testing

@testable import Commands

@Suite("Commands about the pool and its hosts")
struct PoolCommandTests {
    private let plain = Ink(isColoured: false)

    @Test("a host that has not joined yet sees that the pool is on without it")
    func membersElsewhere() {
        var status = SampleReports.healthy()
        #expect(status.membersElsewhere.isEmpty, "it is in")
        (status.phase, status.poolState, status.epoch) = (.joining, .enabling, 0)
        #expect(status.membersElsewhere == ["lab2", "lab3"])
        // What a slot says of a host without power is old.
        status.hosts[1].isHeard = false
        #expect(status.membersElsewhere == ["lab3"])
        status.hosts[2].phase = .disabled
        #expect(status.membersElsewhere.isEmpty)
    }

    @Test("the status of a pool with a host in maintenance shows the remaining failure tolerance")
    func promiseInMaintenance() {
        var report = PoolPlanReport()
        (report.failuresToTolerate, report.failuresToTolerateNow, report.maintenance) = (2, 1, ["lab2"])
        let lines = PoolStatusText(report: report, ink: plain).text.split(separator: "\n")
        #expect(
            lines.first
                == "the pool can tolerate 1 host failure (2 promised, minus the hosts in maintenance), as configured"
        )
        #expect(lines.last == "in maintenance: lab2")
        report.failuresToTolerateNow = nil
        let earlier = PoolStatusText(report: report, ink: plain).text
        #expect(earlier.hasPrefix("the pool can tolerate 2 host failures, as configured"))
    }

    @Test("a dry run reports where each VM goes, and what the real command would say")
    func dryRun() {
        var report = EvacuationReport()
        report.host = "lab2"
        report.steps = [
            EvacuationReport.Step(vm: "db", target: "lab1", reason: nil),
            EvacuationReport.Step(vm: "web", target: nil, reason: "somebody paused it"),
        ]
        report.refusal = "the pool is enabling, not active"
        #expect(
            EvacuationText.of(report, plain)
                == "db goes to lab1\n! web cannot leave: somebody paused it\n"
                + "! it would be refused: the pool is enabling, not active"
        )
        (report.steps, report.refusal) = ([], nil)
        #expect(EvacuationText.of(report, plain) == "no VM runs on lab2")
    }
}
