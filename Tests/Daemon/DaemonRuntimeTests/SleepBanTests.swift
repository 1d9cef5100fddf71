import FoundationEssentials
import NodeRuntime
import PoolModel
import Testing

@testable import DaemonRuntime

@Suite("An armed host does not sleep")
struct SleepBanTests {
    private let directory =
        FileManager.default.temporaryDirectory.path + "/holdfast-sleep-\(UUID().uuidString)"
    private var file: String { directory + "/" + SleepBan.name }
    private var stands: Bool { FileManager.default.fileExists(atPath: file) }

    @Test("sleep is banned from arming until disarming")
    func follows() throws {
        defer { try? FileManager.default.removeItem(atPath: directory) }
        var ban = SleepBan(directory: directory)
        try ban.sync(.disarmed, phase: .joining)
        #expect(!stands)
        try ban.sync(.waiting, phase: .joining)
        #expect(stands)
        let text = try String(contentsOfFile: file, encoding: .utf8)
        #expect(text.contains("[Sleep]\nAllowSuspend=no\nAllowHibernation=no\n"))
        try ban.sync(.feeding, phase: .member)
        #expect(stands)
        try ban.sync(.disarmed, phase: .left)
        #expect(!stands)
    }

    @Test("it outlives a crash of the daemon, and the restart of a member")
    func crash() throws {
        defer { try? FileManager.default.removeItem(atPath: directory) }
        var former = SleepBan(directory: directory)
        try former.sync(.feeding, phase: .member)
        var ban = SleepBan(directory: directory)
        try ban.sync(.disarmed, phase: nil)
        try ban.sync(.disarmed, phase: .member)
        #expect(stands)
        try ban.sync(.disarmed, phase: .joining)
        #expect(!stands)
    }

    @Test("a daemon that systemd did not start leaves its host's settings alone")
    func byHand() {
        #expect(SleepBan([:]) == nil)
        #expect(SleepBan(["NOTIFY_SOCKET": "/run/x"]) == nil)
    }
}
