import LabPlatform
import LinuxPlatform
import PoolModel
import SlowSuites
import Synchronization
import Testing

@testable import Statefile

/// Directories that change while they are listed, on a real server.
@Suite(
    .serialized,
    .enabled(if: GaneshaBench.isPossible, "needs root, namespaces and nfs-ganesha"),
    .enabled(if: Slow.runs, "\(Slow.reason)")
)
struct ListingTests {
    /// Says one thing once, from one thread to another.
    private final class Flag: Sendable {
        private let value = Atomic<Bool>(false)
        var isRaised: Bool { value.load(ordering: .relaxed) }
        func raise() { value.store(true, ordering: .relaxed) }
    }

    /// As hosts do that come and go: a file under a temporary name, then under its own, then gone.
    private static func changeFiles(_ address: NFSAddress, until end: Flag) {
        do throws(NFSError) {
            let deadline = BootClock().now() + .seconds(60)
            var session = try NFSSession.open(address, deadline: deadline)
            var run = 0
            while !end.isRaised {
                run += 1
                let temporary = ".\(run % 5).\(run).new"
                _ = try session.create(temporary, in: session.root, deadline: deadline)
                try session.rename(temporary, to: "\(run % 5).\(run)", in: session.root, deadline: deadline)
                if run > 5 {
                    try session.remove("\(run % 5).\(run - 5)", in: session.root, deadline: deadline)
                }
            }
        } catch {
            Issue.record("\(error)")
        }
    }

    /// nfs-ganesha goes round in circles over a directory in memory that others change.
    @Test func aDirectoryThatOthersChangeIsListedToItsEnd() throws {
        let bench = try GaneshaBench()
        bench.kill()
        // Version 6.5 exports no tmpfs, so it serves the ordinary directory.
        if try Processes.run("/usr/bin/ganesha.nfsd", ["-v"]).contains("= V4") {
            _ = try Processes.run("/usr/bin/mount", ["-t", "tmpfs", "holdfast-test", bench.exported])
        }
        defer {
            bench.kill()
            _ = try? Processes.run("/usr/bin/umount", ["-l", bench.exported])
        }
        try bench.start()
        let other = try NamespaceThread(namespace: bench.clientSpace)
        defer { other.end() }
        let address = bench.address
        let isListed = Flag()
        other.begin { ListingTests.changeFiles(address, until: isListed) }
        try bench.client.run {
            defer { isListed.raise() }
            let deadline = BootClock().now() + .seconds(60)
            var session = try NFSSession.open(address, deadline: deadline)
            for _ in 0..<2000 {
                let names = try session.list(session.root, name: "root", deadline: deadline)
                #expect(names.count <= 12)
            }
        }
    }
}
