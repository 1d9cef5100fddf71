import Control
import FlightFormat
import FoundationEssentials
import LivesetEngine
import PoolModel
import Testing

@testable import DaemonRuntime

@Suite struct FormerEndTests {
    private let old = BootID(1)
    private let present = BootID(2)
    private let nowhere = FlightDirectory(directory: "/nonexistent", limit: 8)

    private func end(
        _ former: PersistedIncarnation?,
        _ recordings: FlightDirectory? = nil,
        _ note: (inout ReturnRecord) -> Void
    ) -> FormerEnd? {
        var returns = ReturnRecord()
        note(&returns)
        return FormerEnd(former, presentBoot: present, returns: returns, recordings: recordings ?? nowhere)
    }

    @Test func aFenceIsReportedWithItsFenceReason() throws {
        let seven = IncarnationNumber(7)
        let former = PersistedIncarnation(boot: old, number: seven, mark: .spent)
        let found = try #require(end(former) { $0.recordSelfFence(seven, at: 1000) })
        let record = found.record(
            fenceReason: "fenced itself at 2026-01-31T12:00:00Z: the operator asked for it"
        )
        #expect(
            record.message.contains(
                "in incarnation 7, this host fenced itself; its fence reason: fenced itself at"
            )
        )
        #expect(record.fields["REASON"] == "fenced")
        #expect(found.record(fenceReason: "").message.hasSuffix("it left no fence reason"))
    }

    @Test func aResetWithoutAWordIsReportedAsThat() throws {
        let former = PersistedIncarnation(boot: old, number: IncarnationNumber(3), mark: .held)
        let found = try #require(end(former) { $0.recordUncleanEnd(IncarnationNumber(3), at: 1000) })
        #expect(found.record(fenceReason: "").message.contains("ended without leaving the pool"))
    }

    @Test func nothingIsReportedOfACleanEndARestartOrAFirstStart() {
        let three = IncarnationNumber(3)
        #expect(end(nil) { $0.recordSelfFence(three, at: 1) } == nil)
        #expect(end(PersistedIncarnation(boot: old, number: three, mark: .spent)) { _ in } == nil)
        #expect(
            end(PersistedIncarnation(boot: present, number: three, mark: .held)) {
                $0.recordSelfFence(three, at: 1)
            }
                == nil
        )
        // The incarnation after a fence ended cleanly.
        let four = PersistedIncarnation(boot: old, number: IncarnationNumber(4), mark: .spent)
        #expect(end(four) { $0.recordSelfFence(three, at: 1) } == nil)
    }

    @Test func theRecordingOfThatFenceIsNamedAndNoOlderOne() throws {
        let directory =
            FileManager.default.temporaryDirectory.path + "/former-end-\(UInt64.random(in: 0 ... .max))"
        defer { try? FileManager.default.removeItem(atPath: directory) }
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        let flights = FlightDirectory(directory: directory, limit: 8)
        let wall: Int64 = 1_797_559_461
        for seconds in [wall - 4000, wall + 1] {
            let name = FlightDirectory.name(.selfFence, wallNanoseconds: seconds * 1_000_000_000)
            #expect(FileManager.default.createFile(atPath: directory + "/" + name, contents: nil))
        }
        let former = PersistedIncarnation(boot: old, number: IncarnationNumber(7), mark: .spent)
        let found = try #require(end(former, flights) { $0.recordSelfFence(IncarnationNumber(7), at: wall) })
        #expect(found.recording == directory + "/20261218T020422.000Z-self-fence.flight")
        let later = try #require(
            end(former, flights) { $0.recordSelfFence(IncarnationNumber(7), at: wall + 60) }
        )
        #expect(later.recording == nil)
    }
}
