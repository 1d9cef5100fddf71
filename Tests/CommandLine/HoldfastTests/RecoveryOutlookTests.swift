import DaemonAPI
import ManagerAPI
import Testing

@testable import holdfast

@Suite("When each VM would be back")
struct RecoveryOutlookTests {
    private func row(
        _ state: FenceListReport.Level.State?,
        priority: String = "restart",
        answer: Int = 400,
        isVerified: Bool = true,
        change: (inout VMReport) -> Void = { _ in }
    )
        -> RecoveryOutlook.Row?
    {
        var timing = TimingReport()
        (timing.roundIntervalMilliseconds, timing.networkTimeoutMilliseconds) = (1000, 5000)
        timing.certainlyDeadMilliseconds = 21000
        var vm = VMReport()
        (vm.name, vm.host, vm.haRestartPriority) = ("db", "lab2", priority)
        change(&vm)
        let levels = [state].compactMap { $0 }.map { state in
            var level = FenceListReport.Level(host: "lab2", level: 1, agents: ["fence_ipmilan"])
            (level.state, level.answerMilliseconds, level.isVerified) = (state, answer, isVerified)
            return level
        }
        let agents = FenceListReport(levels: levels)
        return RecoveryOutlook(timing: timing, vms: [vm], agents: agents, own: "lab1").vms.first
    }

    @Test("only an agent that works, and is faster than D, shortens the wait")
    func waits() {
        #expect(row(.working)?.milliseconds == 7800 && row(.working)?.proof == "power")
        for slow in [row(nil), row(.failing), row(.distrusted), row(.untested), row(.working, answer: 9000)] {
            #expect(slow?.milliseconds == 22000 && slow?.proof == "time")
        }
    }

    @Test("a VM boots early only with the setting, and if nothing is in the way")
    func early() {
        var policy = VMPolicy()
        policy.earlyStart = .linksDown
        #expect(row(nil) { $0.policy = policy }?.earlyMilliseconds == 7000)
        let blocked = row(nil) { ($0.policy, $0.earlyStartObstacle) = (policy, "it has a TPM") }
        #expect(blocked?.earlyMilliseconds == nil && blocked?.advice.contains("early: it has a TPM") == true)
        let plain = row(nil) { $0.uuid = "1" }
        #expect(plain?.earlyMilliseconds == nil && plain?.advice.contains("early-start=links-down") == true)
    }

    @Test("the advice names the next step")
    func advice() {
        #expect(row(nil)?.advice == "add a fence agent for lab2; a faster profile")
        #expect(row(.failing)?.advice.contains("holdfast fence test lab2") == true)
        #expect(row(.working, priority: "")?.milliseconds == nil)
        let unverified = row(.working, isVerified: false)
        #expect(unverified?.proof == "time" && unverified?.advice.contains("fence verify lab2") == true)
    }
}
