import Config
import DaemonAPI
import FoundationEssentials
import LinuxPlatform
import MessageAuthentication
import PoolModel
import Statefile
import StatefileLayout
import Testing

@testable import Control
@testable import DaemonRuntime

/// A host's own record that its pool moved, and the statefile that the configuration names.
@Suite("A record of a move overrides the configured statefile")
final class FollowedMoveTests {
    private let directory = "/tmp/holdfast-followed-\(KernelRandom.bits64())"
    private var former: String { directory + "/former" }
    private var next: String { directory + "/next" }
    private let keys: LiveKeys
    private static let key = "6b1f0d53c2a97e48f5e01b7c3d8a26940f7be2c15d3869a4e7f01c2b5a9d8e36"

    init() throws {
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        keys = LiveKeys(
            try #require(KeySet(current: PoolKeys(text: FollowedMoveTests.key).current, previous: nil))
        )
    }

    deinit { try? FileManager.default.removeItem(atPath: directory) }

    private var authenticator: HMACAuthenticator {
        HMACAuthenticator(current: keys.value.current, previous: nil)
    }

    private func format(_ path: String) throws -> StatefileHeader {
        var device = BlockDevice(path: path, access: .exclusive, createByteCount: 1 << 20)
        var authenticator = authenticator
        let plan = StatefilePlan(hostNames: ["lab1"], timing: .fast)
        return try StatefileFormatter.format(plan, on: &device, authenticator: &authenticator)
    }

    /// The place where a host finds its pool whose record says that it went from `former` to `next`.
    private func placeFound() throws -> String {
        let toml = """
            [host]
            name = "lab1"
            [statefile]
            path = "\(former)"
            [paths]
            state-directory = "\(directory)"
            run-directory = "\(directory)"
            """
        let settings = try DaemonSettings(toml: toml, file: "h.toml")
        let record = CurrentStatefile(configured: former, address: .path(next), sinceUnixSeconds: 0)
        try record.write(in: directory)
        let log = DaemonLog(queue: LogQueue {}, history: EventHistory(), host: "lab1")
        var search = StatefileSearch(settings, log: log)
        var authenticator = authenticator
        guard case .found(let found) = try search.look(&authenticator) else { return "nowhere" }
        let again = try settings.followingMoves().statefile.path
        #expect(again == found.statefile.path, "the next start begins there as well")
        return found.statefile.path
    }

    @Test("the former statefile is not used again, although it works")
    func formerWorks() throws {
        _ = try format(former)
        _ = try format(next)
        #expect(try placeFound() == next)
    }

    @Test("where the configured place is gone, the record leads to the pool")
    func formerIsGone() throws {
        _ = try format(next)
        #expect(try placeFound() == next)
    }
}
