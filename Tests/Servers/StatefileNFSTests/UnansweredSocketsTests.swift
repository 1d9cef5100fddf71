import Glibc
import LinuxPlatform
import PoolModel
import SlowSuites
import Testing

@testable import Statefile

/// The mount service is real, and the NFS service is a socket that answers when the test says so.
@Suite(
    .enabled(if: GaneshaBench.isPossible, "needs root, namespaces and nfs-ganesha"),
    .enabled(if: Slow.runs, "\(Slow.reason)")
)
struct UnansweredSocketsTests {
    @Test func anOpeningThatTimedOutHangsUpOnlyAfterTheAnswer() throws {
        let bench = try GaneshaBench()
        let proxy = CuttingProxy(to: GaneshaBench.serverAddress, ports: [(12048, 20048)])
        let proxyThread = try NamespaceThread(namespace: bench.clientSpace)
        defer {
            proxy.stop()
            proxyThread.end()
        }
        proxyThread.begin { try? proxy.serve() }
        var through = bench.address
        (through.server, through.mountPort, through.nfsPort) = ("127.0.0.1", 12048, 12049)
        let address = through
        try bench.client.run {
            let listener = Descriptor(owning: try CuttingProxy.listener(12049))
            func timesOut() -> Bool {
                do throws(NFSError) {
                    _ = try NFSSession.open(address, deadline: BootClock().now() + .seconds(1))
                } catch {
                    if case .timedOut(_, .askingLimits, _) = error { return true }
                }
                return false
            }
            // The proxy may not listen yet.
            try #require((0..<100).contains { _ in usleep(50_000) == 0 && timesOut() })
            let server = Descriptor(owning: accept(listener.number, nil, nil))
            func hasHungUp() -> Bool {
                var entry = pollfd(fd: server.number, events: 0, revents: 0)
                return unsafe poll(&entry, 1, 200) > 0
            }
            #expect(timesOut())
            #expect(!hasHungUp())
            CuttingProxy.send([0], to: server.number)
            #expect(timesOut())
            #expect(hasHungUp())
            withExtendedLifetime(listener) {}
        }
    }
}
