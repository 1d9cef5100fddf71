import CLinux
import LinuxPlatform
import NodeRuntime
import PoolModel
import RuntimeFakes
import Statefile
import StatefileLayout
import Testing

/// Rounds of the storage loop on a real file.
@Suite struct BlockStatefileTests {
    private let bench = FormatBench()
    private let result = RoundResult(hostCount: 3)

    private func loop(
        _ header: StatefileHeader,
        _ own: Int,
        report: StatefileProgress = StatefileProgress()
    ) -> StatefileLoop<BootClock, DeviceStatefile<BlockDevice>, SumAuthenticator> {
        let port = DeviceStatefile(
            device: BlockDevice(path: bench.path, access: .readWrite),
            own: HostIndex(own),
            codec: header.codec,
            ioDeadline: .seconds(30),
            staleWrites: StaleWriteGuard(lockPath: bench.directory + "/lock", lateWriteWait: .zero),
            report: report
        )
        return StatefileLoop(
            codec: header.codec,
            ioDeadline: .seconds(30),
            clock: BootClock(),
            port: port,
            authenticator: SumAuthenticator(key: 1)
        )
    }

    private func request(_ own: Int, sequence: UInt64) -> RoundRequest {
        var request = RoundRequest(id: sequence)
        var slot = Slot(emptyFor: HostIndex(own))
        slot.sequence = sequence
        request.slot = slot
        var record = BallotRecord(formattedFor: HostIndex(own))
        record.sequence = sequence + 1
        request.ballot = BallotWrite(subBlock: 1, record: record)
        return request
    }

    @Test func writesAndReadsBack() throws {
        let header = try bench.format()
        let report = StatefileProgress()
        var loop = loop(header, 1, report: report)
        loop.perform(request(1, sequence: 5), into: result)
        #expect(result.slotWrite == .succeeded)
        #expect(result.ballotWrite == .succeeded)
        #expect(result.slotsRead)
        #expect(result.ballotsRead)
        #expect(result.slots[1].slot.sequence == 5)
        #expect(result.ballots[1].newest.sequence == 6)
        #expect(result.formerIncarnationsSettled)
        #expect(result.unsettledSubBlocks == 0)
        #expect(report.current.isOpen)
        #expect(report.current.error == nil)
        #expect(result.issuedAt <= result.readIssuedAt && result.readIssuedAt <= result.completedAt)
    }

    @Test func aTornOrForeignSlotIsNoNewsOfItsHostAlone() throws {
        let header = try bench.format()
        try bench.scribble([1, 2, 3], at: header.geometry.slot(of: HostIndex(0)).lowerBound + 60)
        try bench.scribble(
            Array("somebody else".utf8),
            at: header.geometry.slot(of: HostIndex(2)).lowerBound
        )
        var loop = loop(header, 1)
        loop.perform(request(1, sequence: 1), into: result)
        #expect(result.slotsRead)
        #expect(result.slots.map(\.verdict) == [.torn, .valid, .foreign])
    }

    @Test func aPathThatGoesAwayFailsRoundsAndComesBack() throws {
        let header = try bench.format()
        let report = StatefileProgress()
        var loop = loop(header, 0, report: report)
        loop.perform(request(0, sequence: 1), into: result)
        #expect(result.slotsRead)

        bench.rename("statefile", to: "aside")
        // The open file is still good; an error makes the loop look at the path again.
        try bench.format { $0.path = bench.path }
        let shorter = try Descriptor.open(bench.directory + "/aside", .write)
        #expect(hf_truncate(shorter.number, 4096) == 0)
        loop.perform(RoundRequest(id: 2), into: result)
        #expect(!result.slotsRead)
        guard case .shortRead = report.current.error else {
            Issue.record("another trouble: \(String(describing: report.current.error))")
            return
        }

        // The path now leads to another generation.
        loop.perform(request(0, sequence: 3), into: result)
        #expect(result.slotWrite == .failed)
        #expect(!result.slotsRead)
        #expect(report.current.error == .otherGeneration(path: bench.path))
        #expect(!report.current.isOpen)

        // The old one is back.
        try bench.format { requested in
            requested.plan.generation = header.generation
            requested.plan.mayDestroyContent = true
        }
        loop.perform(request(0, sequence: 4), into: result)
        #expect(result.slotWrite == .succeeded)
        #expect(result.slotsRead)
        #expect(report.current.error == nil)
        #expect(report.current.reopenCount == 1)
    }

    @Test func startsWithoutItsPathAndFindsItLater() throws {
        let header = try bench.format()
        bench.rename("statefile", to: "aside")
        let report = StatefileProgress()
        var loop = loop(header, 0, report: report)
        loop.perform(request(0, sequence: 1), into: result)
        #expect(result.slotWrite == .failed)
        #expect(!result.slotsRead)
        guard case .cannotOpen = report.current.error else {
            Issue.record("another trouble: \(String(describing: report.current.error))")
            return
        }
        bench.rename("aside", to: "statefile")
        loop.perform(request(0, sequence: 2), into: result)
        #expect(result.slotWrite == .succeeded)
        #expect(report.current.error == nil)
    }

    @Test func aStatefileWhoseFormatIsUnderWayIsNotUsed() throws {
        let header = try bench.format()
        try bench.scribble([UInt8](repeating: 0, count: 4096), at: 0)
        let report = StatefileProgress()
        var loop = loop(header, 0, report: report)
        loop.perform(request(0, sequence: 1), into: result)
        #expect(result.slotWrite == .failed)
        #expect(report.current.error != nil)
    }
}

/// [VIEW-3]: the late-write wait on files and devices.
@Suite struct StaleWriteGuardTests {
    private let bench = FormatBench()
    private var lockPath: String { bench.directory + "/lock" }

    @Test func isOverAtOnceWithoutAFormerIncarnation() {
        var incarnations = StaleWriteGuard(lockPath: lockPath, lateWriteWait: .zero)
        let isOver = incarnations.isOver(now: BootClock().now())
        #expect(isOver)
    }

    @Test func lastsWhileTheFormerProcessHoldsItsLock() {
        var former: StaleWriteGuard? = StaleWriteGuard(lockPath: lockPath, lateWriteWait: .zero)
        #expect(former?.isOver(now: BootClock().now()) == true)
        var incarnations = StaleWriteGuard(lockPath: lockPath, lateWriteWait: .zero)
        let whileHeld = incarnations.isOver(now: BootClock().now())
        #expect(!whileHeld)
        let obstacle = incarnations.obstacle
        #expect(obstacle == .lockTaken(path: lockPath))
        former = nil
        let afterwards = incarnations.isOver(now: BootClock().now())
        #expect(afterwards)
    }

    @Test(arguments: [FormerWritesBound.sinceBoot(.seconds(60)), .untilTakenOver(orAfter: .seconds(60))])
    func beginsAgainWhenAnotherMachineHadTheName(bound: FormerWritesBound) {
        var incarnations = StaleWriteGuard(lockPath: lockPath, bound: bound)
        let takeover = MonotonicInstant(nanoseconds: 0) + .seconds(500)
        var answers = [incarnations.isOver(now: takeover)]
        incarnations.restart(now: takeover)
        answers.append(incarnations.isOver(now: takeover + .seconds(59)))
        answers.append(incarnations.isOver(now: takeover + .seconds(60)))
        #expect(answers == [true, false, true])
    }

    @Test func lastsForTheStatedTimeAfterBoot() {
        var incarnations = StaleWriteGuard(lockPath: lockPath, lateWriteWait: .seconds(60))
        let boot = MonotonicInstant(nanoseconds: 0)
        let early = incarnations.isOver(now: boot + .seconds(59.9))
        #expect(!early)
        let late = incarnations.isOver(now: boot + .seconds(60))
        #expect(late)
        // Once over it stays over.
        let again = incarnations.isOver(now: boot)
        #expect(again)
    }

    @Test func lastsForTheStatedTimeAfterAWriteThatFailedOrWasCutOff() {
        let boot = MonotonicInstant(nanoseconds: 0)
        let start = boot + .seconds(1000)
        func next(at now: MonotonicInstant) -> (isOver: Bool, obstacle: StaleWriteGuard.Obstacle?) {
            var incarnations = StaleWriteGuard(lockPath: lockPath, lateWriteWait: .seconds(60))
            return (incarnations.isOver(now: now), incarnations.obstacle)
        }
        var former: StaleWriteGuard? = StaleWriteGuard(lockPath: lockPath, lateWriteWait: .seconds(60))
        #expect(former?.isOver(now: start) == true)
        // A write that ended well leaves nothing behind.
        #expect(former?.recordWriteUnderWay() == true)
        former?.recordWrites(mayLandUntil: .distantPast)
        former = nil
        #expect(next(at: start).isOver)

        // One that failed may land until its time is over, however many runs begin meanwhile.
        former = StaleWriteGuard(lockPath: lockPath, lateWriteWait: .seconds(60))
        #expect(former?.isOver(now: start) == true)
        former?.recordWrites(mayLandUntil: start + .seconds(60))
        former = nil
        #expect(next(at: start + .seconds(5)).obstacle == .waiting(until: start + .seconds(60)))
        #expect(next(at: start + .seconds(59)).obstacle == .waiting(until: start + .seconds(60)))
        #expect(next(at: start + .seconds(60)).isOver)

        // The outcome of a request that was in flight when the process was killed is unknown.
        former = StaleWriteGuard(lockPath: lockPath, lateWriteWait: .seconds(60))
        #expect(former?.isOver(now: start + .seconds(100)) == true)
        #expect(former?.recordWriteUnderWay() == true)
        former = nil
        #expect(next(at: start + .seconds(110)).obstacle == .waiting(until: start + .seconds(170)))
        #expect(next(at: start + .seconds(169)).obstacle == .waiting(until: start + .seconds(170)))
        #expect(next(at: start + .seconds(170)).isOver)
    }

    @Test func aLockThatCannotBeMadeKeepsTheLateWriteWait() {
        var incarnations = StaleWriteGuard(lockPath: "/nonexistent/lock", lateWriteWait: .zero)
        let isOver = incarnations.isOver(now: BootClock().now())
        #expect(!isOver)
        let text = incarnations.obstacle?.description
        #expect(text?.contains("/nonexistent/lock") == true)
    }
}
