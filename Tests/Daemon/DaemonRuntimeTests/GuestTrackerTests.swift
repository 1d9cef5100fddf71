import DaemonRules
import LinuxPlatform
import PoolModel
import Testing

@testable import DaemonRuntime

private func instant(_ seconds: Double) -> MonotonicInstant {
    MonotonicInstant(nanoseconds: TimeSpan.seconds(seconds).nanoseconds)
}

@Suite struct GuestTrackerTests {
    @Test func aFreshBootRunsNothingAndAResumedRunMay() {
        #expect(!GuestTracker(mayHaveInherited: false).mayRun)
        #expect(GuestTracker(mayHaveInherited: true).mayRun)
        var resumed = GuestTracker(mayHaveInherited: true)
        resumed.managerReported(running: false)
        #expect(!resumed.mayRun)
        #expect(resumed.hasProvablyNone(at: instant(0)))
    }

    @Test func anEmptyCgroupProvesNothingOfGuestsThatAreSaidToRun() {
        let stopped = GuestCgroup.Proof.stopped(after: .zero)
        var history = GuestTracker(mayHaveInherited: false)
        history.managerReported(running: true)
        #expect(history.isProvenStopped(by: stopped, wasPopulated: true, at: instant(0)))
        #expect(!history.isProvenStopped(by: stopped, wasPopulated: false, at: instant(0)))
        let populated = GuestCgroup.Proof.stillPopulated(after: .zero)
        #expect(!history.isProvenStopped(by: populated, wasPopulated: true, at: instant(0)))
        history.managerReported(running: false)
        #expect(history.isProvenStopped(by: stopped, wasPopulated: false, at: instant(0)))
        history.permitted(until: instant(1))
        #expect(!history.isProvenStopped(by: stopped, wasPopulated: true, at: instant(0)))
    }

    @Test func eitherSourceThatSaysRunningIsBelieved() {
        var history = GuestTracker(mayHaveInherited: false)
        history.managerReported(running: false)
        history.isCgroupPopulated = true
        #expect(history.mayRun)
        history.isCgroupPopulated = false
        history.managerReported(running: true)
        #expect(history.mayRun)
        history.managerReported(running: false)
        #expect(!history.mayRun)
    }

    @Test func aPermittedStartMayComeUntilItsLeaseEndsOrTheManagerSaysNone() {
        var history = GuestTracker(mayHaveInherited: false)
        history.permitted(until: instant(10))
        #expect(history.mayRun)
        #expect(history.mayStillStart(at: instant(9)))
        #expect(!history.mayStillStart(at: instant(10)))
        history.permitted(until: instant(5))
        #expect(history.mayStillStart(at: instant(9)))
        history.managerReported(running: true)
        #expect(history.mayStillStart(at: instant(9)))
        history.managerReported(running: false)
        #expect(!history.mayStillStart(at: instant(9)))
        #expect(history.hasProvablyNone(at: instant(9)))
    }

    @Test func aRefusedPermitLeavesNoTrace() {
        var history = GuestTracker(mayHaveInherited: false)
        history.managerReported(running: false)
        let before = history
        history.permitted(until: instant(10))
        history.isCgroupPopulated = false
        history.refused(since: before)
        #expect(!history.mayRun)
        #expect(!history.mayStillStart(at: instant(1)))
        #expect(history.isCgroupPopulated == false)
    }
}
