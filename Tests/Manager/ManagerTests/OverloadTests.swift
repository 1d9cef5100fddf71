import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("A manager that falls behind does less")
struct OverloadTests {
    private let begin = MonotonicInstant(nanoseconds: 1_000_000_000)

    @Test("waiting for a VM or for the daemon is no change, so nothing is planned again")
    func waiting() {
        var watch = IdleMonitor()
        var inputs = IdleMonitor.Inputs(
            guests: [],
            answers: [],
            hypervisor: HypervisorReport(),
            errors: [.daemon: "timeout"]
        )
        let waits = IdleMonitor.Waits(onHost: false, forVMs: true, forDecision: false, isMaster: true)
        for _ in 0..<10 { _ = watch.isIdle(inputs, waits, isWoken: true, now: begin) }
        #expect(watch.hasWork && watch.changeCount == 1)
        inputs.newsCount = 1
        _ = watch.isIdle(inputs, waits, isWoken: true, now: begin)
        #expect(watch.changeCount == 2)
    }

    @Test("during a fault a host keeps polling, but repeats no work")
    func faultWithoutNews() {
        var watch = IdleMonitor()
        let inputs = IdleMonitor.Inputs(
            guests: [],
            answers: [],
            hypervisor: HypervisorReport(),
            errors: [.daemon: "timeout"]
        )
        let waits = IdleMonitor.Waits(onHost: false, forVMs: true, forDecision: false, isMaster: false)
        let idle = (0..<10).map { watch.isIdle(inputs, waits, isWoken: true, now: begin + .seconds(1) * $0) }
        #expect(!idle.contains(true) && !watch.hasWork && watch.isQuiet)
    }

    @Test("a slow reading puts off the late managers' areas, and readings in between do not add to that")
    func slowReading() {
        var late = DutyCycle(longestPause: .seconds(5))
        for second in 0..<4 {
            let since = begin + .seconds(1) * second
            late.mayHaveRun(from: since, to: since + .seconds(1))
            #expect(late.next == begin + .seconds(6))
        }
    }
}
