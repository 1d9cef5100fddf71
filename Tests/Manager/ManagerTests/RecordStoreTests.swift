import FailoverPlanner
import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import PoolModel
import Statefile
import Testing

@testable import ManagerCore
@testable import ManagerRuntime

/// The storage thread of a manager, as its loop sees it.
private struct Storage {
    private let statefile: TemporaryStatefile
    private let store: RecordStore
    private let waker: Waker

    init(_ statefile: TemporaryStatefile, lockPath: String) throws {
        self.statefile = statefile
        waker = try Waker()
        store = try RecordStore(loopWaker: waker)
        let keys = try #require(RecordKeys(current: TemporaryStatefile.key, previous: nil))
        let source = StatefileSource(path: statefile.path)
        try store.start(source: source, hostName: "lab1", keys: keys, lockPath: lockPath)
    }

    func write(_ beat: UInt64) {
        var report = ManagerReport(host: 0, boot: "b")
        report.beat = beat
        store.write(RecordPayload(report: report, master: nil))
    }

    /// The next events; empty when none came within two minutes.
    func events() -> [RecordEvent] {
        let deadline = BootClock().now() + .seconds(120)
        while BootClock().now() < deadline {
            let events = store.consumeEvents()
            if !events.isEmpty { return events }
            _ = waker.wait(until: deadline)
        }
        return []
    }
}

@Suite("The manager's storage thread")
struct RecordStoreTests {
    /// [VIEW-3], [REC-1]: two writers of one area would each overwrite what the other takes for its newest
    /// copy.
    @Test("the own area stays locked while its owner can write it, and a second manager waits and says so")
    func lock() throws {
        let statefile = try TemporaryStatefile()
        let lockPath = statefile.path + ".lock"
        defer { try? FileManager.default.removeItem(atPath: lockPath) }
        let first = try Storage(statefile, lockPath: lockPath)
        guard case .opened = first.events().first else { Issue.record("not opened"); return }

        let second = try Storage(statefile, lockPath: lockPath)
        guard case .waiting(let reason) = second.events().first else { Issue.record("no waiting"); return }
        #expect(reason.contains("\(lockPath) is locked"))

        first.write(1)
        guard case .written = first.events().first else { Issue.record("not written"); return }
        var incarnations = StaleWriteGuard(lockPath: lockPath, lateWriteWait: .zero)
        let isAlone = incarnations.isAlone(now: BootClock().now())
        #expect(!isAlone)
    }
}
