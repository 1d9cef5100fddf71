import LabPlatform
import LinuxPlatform
import PoolModel
import SlowSuites
import Testing

@testable import Statefile

/// Where libnfs 6 behaves differently from 4 and 5.
@Suite(
    .serialized,
    .enabled(if: GaneshaBench.isPossible, "needs root, namespaces and nfs-ganesha"),
    .enabled(if: Slow.runs, "\(Slow.reason)")
)
struct LibraryVersionTests {
    private static var soon: MonotonicInstant { BootClock().now() + .seconds(20) }

    @Test func aRequestAfterAPauseDoesNotTimeOut() throws {
        let bench = try GaneshaBench()
        try bench.client.run {
            var session = try NFSSession.open(bench.address, deadline: Self.soon)
            LabPoller.wait(for: 1_200)
            _ = try session.create("one", in: session.root, deadline: Self.soon)
        }
    }

    @Test func severalRequestsToADeadServerDoNotEndTheProcess() throws {
        let bench = try GaneshaBench()
        try bench.client.run {
            var session = try NFSSession.open(bench.address, deadline: Self.soon)
            bench.kill()
            #expect(throws: NFSError.self) {
                try session.lookUp(["a", "b", "c"], in: session.root, deadline: Self.soon)
            }
        }
    }
}
