import ByteFormat
import FoundationEssentials
import LinuxPlatform
import NodeRuntime
import PoolModel
import RuntimeFakes
import Statefile
import StatefileLayout
import Testing

@testable import LivesetEngine

/// Rounds of the real storage loop with the engine's own ballot book on a disk of the kernel whose path is
/// pulled in the middle of writes: 40 times, or as often as HOLDFAST_PULLS says.
@Suite(.serialized, .enabled(if: PulledDisk.isPossible, "needs root and /dev/fuse"))
struct PulledPathTests {
    private typealias Loop = StatefileLoop<BootClock, DeviceStatefile<BlockDevice>, SumAuthenticator>

    private let own = HostIndex(1)
    private let ioDeadline = TimeSpan.milliseconds(200)
    private let pullCount = ProcessInfo.processInfo.environment["HOLDFAST_PULLS"].flatMap { Int($0) } ?? 40

    private func format(_ path: String) throws -> StatefileHeader {
        var device = BlockDevice(path: path, access: .exclusive)
        var authenticator = SumAuthenticator(key: 1)
        let plan = StatefilePlan(hostNames: ["lab1", "lab2", "lab3"], timing: .fast)
        return try StatefileFormatter.format(plan, on: &device, authenticator: &authenticator)
    }

    private func makeLoop(
        _ header: StatefileHeader,
        _ path: String,
        lockPath: String,
        lateWriteWait: TimeSpan = .zero
    ) -> Loop {
        var device = BlockDevice(path: path, access: .readWrite)
        device.lateWriteWait = lateWriteWait
        return Loop(
            codec: header.codec,
            ioDeadline: ioDeadline,
            clock: BootClock(),
            port: DeviceStatefile(
                device: device,
                own: own,
                codec: header.codec,
                ioDeadline: ioDeadline,
                staleWrites: StaleWriteGuard(lockPath: lockPath, lateWriteWait: .zero),
                report: StatefileProgress()
            ),
            authenticator: SumAuthenticator(key: 1)
        )
    }

    /// What a host that comes by finds.
    private func reading(_ disk: PulledDisk, _ header: StatefileHeader) -> BallotReading {
        let bytes = Array(disk.content[header.geometry.ballotArea])
        let result = RoundResult(hostCount: 3)
        var counters = RecordCounters()
        var authenticator = SumAuthenticator(key: 1)
        _ = header.codec.decodeBallots(
            bytes.span,
            into: result,
            counters: &counters,
            authenticator: &authenticator
        )
        return result.ballots[own.row]
    }

    /// Each in turn: torn in many ways, whole with an error, whole and reported after the round's deadline.
    private func fate(_ turn: Int) -> PulledDisk.Fate {
        switch turn % 4 {
        case 0, 1: .torn(parts: UInt8(truncatingIfNeeded: turn &* 37 &+ turn / 4))
        case 2: .landed
        default: .late(milliseconds: 220)
        }
    }

    @Test(.timeLimit(.minutes(10)))
    func noTornRecordIsAcceptedAndNoStaleBallotWins() throws {
        let disk = try PulledDisk(byteCount: 1 << 20)
        let lockPath = "/tmp/holdfast-pulled-lock-\(KernelRandom.bits64())"
        do {
            let header = try format(disk.path)
            var loop = makeLoop(header, disk.path, lockPath: lockPath)
            var writer = BallotWriter(own: own)
            for turn in 0..<pullCount {
                // The first write of a round is the ballot's, the second one the slot's.
                disk.pull(afterWrites: turn % 8 == 5 ? 1 : 0, fate(turn))
                writer.perform { loop.perform($0, into: $1) }
                expect(reading(disk, header), writer, "pull \(turn + 1)")
                disk.plug()
                let deadline = BootClock().now() + .seconds(20)
                let before = writer.acknowledgedCount
                while writer.acknowledgedCount == before, BootClock().now() < deadline {
                    writer.perform { loop.perform($0, into: $1) }
                }
                #expect(writer.acknowledgedCount > before, "pull \(turn + 1): the rounds did not recover")
                expect(reading(disk, header), writer, "after pull \(turn + 1)")
            }
            // So often at least there was something to get wrong.
            #expect(writer.failedCount >= pullCount / 2)
            #expect(writer.tornCount >= pullCount / 8)
            let overdueCount = loop.statistics.overdueCount
            #expect(overdueCount >= UInt64(pullCount / 4))
        }
        disk.end()
    }

    @Test(.timeLimit(.minutes(2)))
    func aBallotThatLandsAfterItsErrorWinsOverNothingThatWasAcknowledged() throws {
        let disk = try PulledDisk(byteCount: 1 << 20)
        let lockPath = "/tmp/holdfast-pulled-lock-\(KernelRandom.bits64())"
        do {
            let header = try format(disk.path)
            // Each wait is longer than the two rounds in which the late write lands, and shorter than the
            // pause.
            var loop = makeLoop(header, disk.path, lockPath: lockPath, lateWriteWait: .milliseconds(300))
            var writer = BallotWriter(own: own)
            for turn in 0..<12 {
                for _ in 0..<1 + turn % 3 { writer.perform { loop.perform($0, into: $1) } }
                let before = writer.failedCount
                // Its own slot, the next ballot and slot, and more of them with every turn.
                disk.pull(afterWrites: 0, .repeated(afterWrites: 2 + turn % 4))
                writer.perform { loop.perform($0, into: $1) }
                #expect(writer.failedCount == before + 1)
                for _ in 0..<3 {
                    writer.perform { loop.perform($0, into: $1) }
                    expect(reading(disk, header), writer, "late write \(turn + 1)")
                }
                BootClock().sleep(until: BootClock().now() + .milliseconds(300))
            }
            #expect(writer.acknowledgedCount >= 24)
        }
        disk.end()
    }

    private func expect(_ reading: BallotReading, _ writer: BallotWriter, _ what: String) {
        #expect(reading.validCount > 0)
        #expect(reading.newest.sequence >= writer.acknowledgedSequence, "\(what): a stale ballot won")
        // Each record says in two places what it is.
        #expect(
            reading.newest.instance.rawValue == reading.newest.sequence || reading.newest.sequence <= 1,
            "\(what): a mixed record"
        )
    }
}

/// One host's ballots, one after the other, written as the engine's own book says.
private struct BallotWriter {
    private let own: HostIndex
    private var book: BallotBook
    private let result = RoundResult(hostCount: 3)
    private var round: UInt64 = 0
    private(set) var acknowledgedCount = 0
    private(set) var acknowledgedSequence: UInt64 = 0
    private(set) var failedCount = 0
    /// Rounds that found a record of the own row that was not whole.
    private(set) var tornCount = 0

    init(own: HostIndex) {
        self.own = own
        book = BallotBook(owner: own)
    }

    mutating func perform(_ carryOut: (RoundRequest, RoundResult) -> Void) {
        round += 1
        var request = RoundRequest(id: round)
        request.readsBallots = true
        var slot = Slot(emptyFor: own)
        slot.sequence = round
        request.slot = slot
        if var write = book.prepare(BallotRecord(formattedFor: own), unsettled: result.unsettledSubBlocks) {
            write.record.instance = Epoch(write.record.sequence)
            request.ballot = write
        }
        carryOut(request, result)
        switch result.ballotWrite {
        case .succeeded:
            acknowledgedCount += 1
            acknowledgedSequence = request.ballot?.record.sequence ?? acknowledgedSequence
        case .failed, .unknown: failedCount += 1
        case .notAsked: break
        }
        _ = book.finish(result.ballotWrite)
        guard result.ballotsRead else { return }
        if round > 8, result.ballots[own.row].validCount < StatefileShape.ballotSubBlocks { tornCount += 1 }
        book.read(result.ballots[own.row])
    }
}
