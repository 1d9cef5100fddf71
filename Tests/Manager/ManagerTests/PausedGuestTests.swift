import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("Guests that a migration by hand or a backup has paused")
struct PausedGuestTests {
    private var supervisor = GuestSupervisor()
    private var seen: GuestSupervisor.Observation
    private var now = MonotonicInstant(nanoseconds: 0)
    private var error: String? { supervisor.states[seen.order.orderID]?.error }

    init() throws {
        let vm = try #require(RunningPool(["db": (0, 100)]).pool.record.vm("db"))
        let guest = Guest(
            name: "db",
            state: .paused,
            memoryMiB: 100,
            orderID: "",
            incarnation: .none,
            detail: ""
        )
        seen = GuestSupervisor.Observation(vm: vm, order: vm.startOrders[0], guest: guest)
    }

    /// The steps of that many seconds.
    private mutating func steps(_ seconds: Int) -> [GuestSupervisor.Step] {
        (0..<seconds).compactMap { _ in
            now = now + .seconds(1)
            return supervisor.look(seen, now: now)
        }
    }

    private mutating func isKilled(within seconds: Int) -> Bool {
        steps(seconds).contains { if case .kill = $0 { true } else { false } }
    }

    @Test("a source is left alone while its destination lives, and its migration is aborted after that")
    mutating func source() {
        (seen.guest.migration, seen.hasPartner) = (.paused, true)
        #expect(steps(600).isEmpty && error == nil)
        seen.hasPartner = false
        #expect(steps(12) == [.abortMigration])
    }

    @Test("a migration by hand is aborted if libvirt names a disk that the guest has left")
    mutating func oldDisk() {
        (seen.guest.state, seen.hasPartner) = (.running, true)
        #expect(steps(60).isEmpty)
        seen.vm.preconditions.holds = [.leftDisk(disk: "base", successors: ["overlay"])]
        #expect(steps(1) == [.abortMigration])
    }

    @Test("a source that stays paused after the VM has arrived elsewhere is ended")
    mutating func oldCopy() {
        (seen.guest.migration, seen.hasPartner) = (.paused, true)
        seen.vm.moveOn(from: [0: 1])
        #expect(isKilled(within: 15) == false)
        #expect(isKilled(within: 10))
    }

    @Test(
        "an interrupted post-copy ends only if its other end was in the pool, and is gone",
        arguments: [true, false]
    )
    mutating func postCopy(isInPool: Bool) {
        (seen.guest.migration, seen.hasPartner) = (.postCopyInterrupted, isInPool)
        #expect(steps(600).isEmpty && error?.contains("end neither emulator") == true)
        seen.hasPartner = false
        #expect(isKilled(within: 20) == isInPool)
    }

    @Test("a guest that its backup has paused is not restarted", arguments: [true, false])
    mutating func backup(isBackedUp: Bool) {
        (seen.guest.pause, seen.guest.hasFailedIO, seen.job) = (.diskError, true, isBackedUp ? .backup : nil)
        #expect(isKilled(within: 120) != isBackedUp)
        #expect(error?.contains("scratch file") == isBackedUp)
    }
}
