import ManagerAPI
import PoolModel
import Testing

@testable import ManagerCore

@Suite("The recorded disks of a VM have all of its data during a move [OWN-6]")
struct DiskMoveTests {
    private var pool = PoolFixture(hostCount: 3)
    private var decider = RestartDecider()
    private let copy = DiskMove.Copy(device: "vda", from: "/local/db", to: "/srv/db")
    private var move: DiskMove? { pool.record.vm("db")?.storage.move }

    init() {
        pool.register("db", host: 1, with: &decider)
        for _ in 0..<3 {
            pool.decide(&decider)
            pool.obey()
        }
        _ = pool.ask(MoveDisksRequest(name: "db", id: 7, to: .directory(path: "/srv")), with: &decider)
    }

    private mutating func endStage(on hosts: [Int] = [1], failure: String? = nil) throws {
        var step = DiskMoveStep(of: try #require(move))
        (step.isOver, step.copies, step.isGuestRunning, step.failure) = (true, [copy], true, failure)
        var report = HypervisorReport()
        report.diskMoves = [step]
        for host in hosts { pool.reports[host]?.hypervisor = report }
        pool.decide(&decider)
    }

    private mutating func reachSwitch() throws {
        for hosts in [[0, 1, 2], [1], [1]] { try endStage(on: hosts) }
        try #require(move?.stage == .switching)
    }

    @Test("nothing is copied before every host has reached the target")
    mutating func everyHost() throws {
        try endStage(on: [0, 1])
        #expect(move?.stage == .checking)
        try endStage(on: [2], failure: "there is no directory")
        #expect(move?.failure?.description == "on lab3, there is no directory" && move?.copies == [])
    }

    @Test(
        "the guest stays paused until the record has its copy",
        arguments: [nil, "another disk has failed"]
    )
    mutating func pause(failure: String?) throws {
        try reachSwitch()
        try endStage(failure: failure)
        let answer = pool.ask(CancelDiskMoveRequest(name: "db"), with: &decider)
        #expect(answer?.isAccepted == false && move?.stage == .switching)
        pool.record.update("db") { $0.needs?.disks = ["/srv/db": .write] }
        pool.decide(&decider)
        #expect(move?.stage == .finishing && move?.resumesGuest == true)
    }

    @Test("after a death in the switch, the VM restarts and no copy is deleted")
    mutating func death() throws {
        try reachSwitch()
        pool.remove(1)
        pool.certify(1)
        pool.decide(&decider)
        #expect(move?.stage == .finishing && move?.keepsCopies == true && move?.resumesGuest == false)
        #expect(pool.record.vm("db")?.preconditions.holds == [])
    }
}
