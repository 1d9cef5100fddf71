import Control
import DaemonAPI
import FoundationEssentials
import LinuxPlatform
import ManagerCore
import ManagerRuntime
import PoolModel
import Synchronization
import Testing

@Suite("The manager's calls to the daemon")
struct DaemonClientTests {
    private let path = "/tmp/holdfast-\(UUID().uuidString).sock"

    @Test("a worker's call outlasts a daemon that is starting or busy")
    func retries() throws {
        let calls = Atomic(0)
        var router = AdminRouter()
        router.on(StatusCommand.self) { _, _ throws(AdminFailure) in
            guard calls.add(1, ordering: .relaxed).newValue > 3 else {
                throw AdminFailure(.timedOut, "the daemon is busy")
            }
            return StatusReport()
        }
        let server = AdminServer(path: path, router: router)
        let thread = try PlatformThread.start(name: "daemon", stackByteCount: 2 << 20) { try? server.run() }
        #expect(throws: Never.self) {
            try DaemonClient(path: path, timeout: .seconds(120)).status(retryingFor: .seconds(120))
        }
        #expect(calls.load(ordering: .relaxed) == 4)
        server.stop()
        thread.join()
    }

    @Test("it gives up on a daemon that stays away")
    func absentDaemon() {
        #expect(throws: DaemonFailure.self) {
            try DaemonClient(path: path).status(retryingFor: .milliseconds(1))
        }
    }
}
