import DaemonAPI
import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import ManagerRuntime
import PoolModel
import StatefileLayout

@testable import Config
@testable import Control
@testable import Hypervisors
@testable import ManagerCore
@testable import Statefile
@testable import StorageAccess

// What the manager and the sockets read.
extension FuzzTarget {
    static let record = FuzzTarget(description: "record") {
        let request = SequenceRequest(verifying: "lab2", row: 1, levels: [1], tester: "lab1", token: "t")
        var record = PoolRecord(version: RecordVersion(epoch: 7, sequence: 1), master: 0, masterNumber: 1)
        record.add(VMEntry(name: "db", memoryMiB: 1, definitionHash: ContentHash.of("db")), definition: "db")
        record.carryOut(HostRequest(id: "1", by: "me", kind: request), 0)
        var report = ManagerReport(host: 0, boot: "b")
        report.requests = [HostRequest(id: "1", by: "me", kind: request)]
        return [
            try record.jsonBytes(), try report.jsonBytes(),
            RecordHead(
                recordSequence: 1,
                logs: (0..<3).map {
                    .init(segments: [.init(digest: 7, byteCount: 5000, pages: [$0, $0 + 9])], tail: [1, 2])
                }
            ).bytes,
        ]
    } run: {
        RecordHead($0, pageCount: 1000)?.bytes != nil
            || (try? PoolRecord(jsonBytes: $0).check(hostCount: 3)) != nil
            || (try? ManagerReport(jsonBytes: $0)) != nil
    }

    /// Knows every command that has fields, and refuses each with `failed`.
    private static let router: AdminRouter = {
        var router = AdminRouter()
        func add<Command: AdminCommand>(_ type: Command.Type) {
            router.on(type) { _, _ throws(AdminFailure) in throw AdminFailure(.failed, "decoded") }
        }
        let types: [any AdminCommand.Type] = [
            ChangeCommand.self, ConfirmDeadCommand.self, ConfirmOffCommand.self,
            ConfirmRemovedOffCommand.self,
            EventsCommand.self, FenceCommand.self,
            WakeCommand.self, GuestsCommand.self,
            HostEvacuationCommand.self,
            HostLossCommand.self, HostWhyCommand.self, HistoryCommand.self,
            LivesetCommand.self,
            MoveMasterCommand.self, PermitStartCommand.self, PoolPlanCommand.self,
            RearmCommand.self,
            SubmitCommand.self, ProgressCommand.self, VMWhyCommand.self,
        ]
        for type in types { add(type) }
        return router
    }()

    static let socket = FuzzTarget(description: "socket") {
        func line<Command: AdminCommand>(_ command: Command) throws -> [UInt8] {
            try AdminFraming.line(
                AdminFraming.OutgoingRequest(head: .init(id: 1, command: Command.name), command: command)
            )
        }
        var backup = PoolBackup(PoolRecord(version: .zero, master: 0, masterNumber: 1))
        backup.vms = [Registration(name: "db", memoryMiB: 1, definition: "sleep 1")]
        return [try line(SubmitCommand(backup, by: nil)), try line(ProgressCommand(StopRequest(name: "db")))]
    } run: { input in
        var (buffer, isDecoded) = (LineBuffer(limitBytes: AdminFraming.requestLimitBytes), false)
        buffer.append(input)
        while let line = buffer.nextLine() {
            let reply = router.answer(line: line, peer: AdminPeer(processID: 1, userID: 0))
            isDecoded = (try? AdminFraming.ReplyHead(jsonBytes: reply))?.error?.code == .failed
            _ = (try? StatusReport(jsonBytes: line), try? LivesetReport(jsonBytes: line))
        }
        return isDecoded
    }

    static let images = FuzzTarget(description: "images") {
        [XDR.bytes([0x5146_49FB, 3, 0, 32, 4, 16, 0, 1 << 30]) + Array("base".utf8)]
    } run: { input in
        let path = FileManager.default.temporaryDirectory.path + "/holdfast-fuzz-\(KernelRandom.bits64())"
        defer { try? SmallFile.remove(path) }
        guard (try? Data(input).write(to: URL(filePath: path))) != nil else { return false }
        _ = (DiskImages.virtualSize(of: path), DiskImages.isSurelyNotQCOW2(path))
        return DiskImages.backing(of: path) != nil
    }

    // libnfs decodes the replies to the statefile's calls, and hands us the names in a listing.
    static let nfs = FuzzTarget(description: "nfs") {
        let replies = ([42, 43, 44, 57] as [UInt32]).map {
            XDR.record([$0, 1, 0, 0, 0, 0, 0, 0, 1, $0, 0, 1, 2, 3, 4])
        }
        return [replies.flatMap { $0 }, XDR.record([1, 1, 0, 0, 0, 0, 662]), Array("0.7".utf8)]
    } run: { input in
        var (talk, rest) = (NFSTakeOver(client: "lab2", minorVersion: 1, verifier: 0), input)
        while let step = talk.step, NFSTakeOver.isWhole(rest), (try? talk.advance(rest)) != nil {
            _ = talk.request(step)
            rest = Array(rest.dropFirst(4 + Int(XDR.words(rest.prefix(4))[0] & 0xFFFF)))
        }
        let listing = RunFileListing([String(decoding: input, as: UTF8.self)], hostCount: 3)
        return talk.hasReleased || (try? RestartNotice.port(inReply: input)) != nil || !listing.files.isEmpty
    }
}
