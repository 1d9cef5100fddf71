import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("A host watches its guests and its start orders")
struct SupervisionTests {
    private var supervisor = GuestSupervisor()
    private var seen: GuestSupervisor.Observation

    init() throws {
        var (pool, decider) = (PoolFixture(), RestartDecider())
        pool.register("db", host: 1, with: &decider)
        pool.remove(1)
        pool.certify(1)
        pool.decide(&decider)
        let vm = try #require(pool.record.vm("db"))
        let guest = Guest(
            name: "db",
            state: .running,
            memoryMiB: 1,
            orderID: nil,
            incarnation: .none,
            detail: ""
        )
        seen = GuestSupervisor.Observation(vm: vm, order: vm.startOrders[0], guest: guest)
    }

    private func time(_ seconds: Double) -> MonotonicInstant {
        MonotonicInstant(nanoseconds: 0) + .seconds(seconds)
    }

    /// One letter for each instant: unpause, kill, or nothing.
    private mutating func steps(_ instants: Double...) -> String {
        instants.map { supervisor.look(seen, now: time($0)).map { $0 == .unpause ? "u" : "k" } ?? "-" }
            .joined()
    }

    @Test(arguments: [(Guest.Pause.diskError, "u-u"), (.asleep, "u-u"), (.person, "---")])
    mutating func theReasonOfAPauseDecides(pause: Guest.Pause, expected: String) {
        (seen.guest.state, seen.guest.pause) = (.paused, pause)
        #expect(steps(0, 1, 2) == expected)
    }

    @Test mutating func aBlocklistedEmulatorIsKilledAndNeverResumed() {
        (seen.guest.state, seen.guest.pause, seen.guest.writeBan) = (.paused, .diskError, "it is blocklisted")
        #expect(steps(0, 2, 4) == "k--")
    }

    @Test mutating func aLostDiskCountsOnlyWhileAnotherHostHasIt() {
        seen.lostDisk = "/disk"
        #expect(steps(0, 100) == "--")
        seen.hasRefuge = true
        #expect(steps(101, 160, 161, 162) == "--k-")
        #expect([191, 192].map { supervisor.overdue(now: time($0)).count } == [0, 1])
    }

    @Test(arguments: [true, false])
    mutating func unsentWritesPutOffTheFenceIfTheEndCanBeReported(hasStatefile: Bool) {
        (seen.lostDisk, seen.hasRefuge, seen.hasStatefile) = ("tcp:a:1", true, hasStatefile)
        #expect(steps(0, 60) == "-k")
        (seen.guest.state, seen.guest.lateWrites) = (.stopping, .socket)
        #expect(steps(100) == "-")
        #expect([101, 241].map { supervisor.overdue(now: time($0)).isEmpty } == [hasStatefile, false])
    }

    @Test mutating func lateWritesResetAHostOnlyIfTheVMCouldThenRun() {
        (seen.guest.state, seen.guest.lateWrites, seen.lostDisk) = (.stopping, .thread, "/disk")
        #expect(steps(0, 100) == "--" && supervisor.overdue(now: time(100)).isEmpty)
        seen.hasRefuge = true
        #expect(steps(100) == "-")
        #expect([130, 131].map { supervisor.overdue(now: time($0)).count } == [0, 1])
    }

    @Test mutating func migrationsPutOffTheResetForABoundedTime() {
        let steps = [(0.0, true), (119, true), (120, true), (121, false), (122, true)].map {
            supervisor.resetStep(isUnproved: $1, canMigrate: true, now: time($0))
        }
        #expect(steps == [.migrate, .migrate, .reset, nil, .migrate])
    }

    @Test mutating func anAgentIsMissedOnlyAfterItsFirstAnswerAndWithinTheBudget() {
        seen.vm.spec.policy = VMPolicy()
        seen.vm.spec.policy?.heartbeatSeconds = 10
        #expect(steps(0, 100) == "--")
        (seen.guestAgentAnsweredAt, seen.isHypervisorDown) = (time(100), true)
        #expect(steps(200) == "-")
        (seen.isHypervisorDown, seen.vm.health.heartbeatRestarts) = (false, [0, 0, 0])
        #expect(steps(211) == "-")
        seen.wallSeconds = 3600
        #expect(steps(212) == "k")
    }

    @Test func anOrderIsGivenBackUnlessADeadHostHoldsTheLock() {
        var watch = StartTimer()
        func steps(_ instants: Double...) -> [StartTimer.Step] {
            instants.map { watch.step(seen.order.orderID, hasBegun: false, now: time($0)) }
        }
        #expect(steps(0, 44, 45) == [.attempt, .attempt, .giveUp(afterSeconds: 45)])
        var unexplained = seen.order
        unexplained.proofs = []
        #expect(
            [unexplained, seen.order].map { watch.metLock($0, now: time(44), wallSeconds: 1000) } == [
                false, true,
            ]
        )
        #expect(steps(45, 46, 47) == [.attempt, .wait, .attempt])
        #expect(watch.lock(of: seen.order.orderID)?.description.contains("by 00:18:25 UTC") == true)
    }
}
