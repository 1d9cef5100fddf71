import DaemonRules
import LinuxPlatform
import PoolModel
import Testing

@testable import DaemonRuntime

private func instant(_ seconds: Double) -> MonotonicInstant {
    MonotonicInstant(nanoseconds: TimeSpan.seconds(seconds).nanoseconds)
}

@Suite struct GuestLedgerTests {
    @Test func aFreshBootRunsNothingAndAResumedRunMay() {
        #expect(!GuestLedger(mayHaveInherited: false).mayRun)
        #expect(GuestLedger(mayHaveInherited: true).mayRun)
        var resumed = GuestLedger(mayHaveInherited: true)
        resumed.managerReported(running: false)
        #expect(!resumed.mayRun)
        #expect(resumed.hasProvablyNone(at: instant(0)))
    }

    @Test func anEmptyCgroupProvesNothingOfGuestsThatAreSaidToRun() {
        let stopped = GuestCgroup.Proof.stopped(after: .zero)
        var ledger = GuestLedger(mayHaveInherited: false)
        ledger.managerReported(running: true)
        #expect(ledger.isProvenStopped(by: stopped, wasPopulated: true, at: instant(0)))
        #expect(!ledger.isProvenStopped(by: stopped, wasPopulated: false, at: instant(0)))
        let populated = GuestCgroup.Proof.stillPopulated(after: .zero)
        #expect(!ledger.isProvenStopped(by: populated, wasPopulated: true, at: instant(0)))
        ledger.managerReported(running: false)
        #expect(ledger.isProvenStopped(by: stopped, wasPopulated: false, at: instant(0)))
        ledger.permitted(until: instant(1))
        #expect(!ledger.isProvenStopped(by: stopped, wasPopulated: true, at: instant(0)))
    }

    @Test func eitherSourceThatSaysRunningIsBelieved() {
        var ledger = GuestLedger(mayHaveInherited: false)
        ledger.managerReported(running: false)
        ledger.isCgroupPopulated = true
        #expect(ledger.mayRun)
        ledger.isCgroupPopulated = false
        ledger.managerReported(running: true)
        #expect(ledger.mayRun)
        ledger.managerReported(running: false)
        #expect(!ledger.mayRun)
    }

    @Test func aPermittedStartMayComeUntilItsLeaseEndsOrTheManagerSaysNone() {
        var ledger = GuestLedger(mayHaveInherited: false)
        ledger.permitted(until: instant(10))
        #expect(ledger.mayRun)
        #expect(ledger.mayStillStart(at: instant(9)))
        #expect(!ledger.mayStillStart(at: instant(10)))
        ledger.permitted(until: instant(5))
        #expect(ledger.mayStillStart(at: instant(9)))
        ledger.managerReported(running: true)
        #expect(ledger.mayStillStart(at: instant(9)))
        ledger.managerReported(running: false)
        #expect(!ledger.mayStillStart(at: instant(9)))
        #expect(ledger.hasProvablyNone(at: instant(9)))
    }

    @Test func aRefusedPermitLeavesNoTrace() {
        var ledger = GuestLedger(mayHaveInherited: false)
        ledger.managerReported(running: false)
        let before = ledger
        ledger.permitted(until: instant(10))
        ledger.isCgroupPopulated = false
        ledger.refused(since: before)
        #expect(!ledger.mayRun)
        #expect(!ledger.mayStillStart(at: instant(1)))
        #expect(ledger.isCgroupPopulated == false)
    }
}
