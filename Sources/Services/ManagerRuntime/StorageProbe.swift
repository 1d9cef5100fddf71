package import LinuxPlatform
package import PoolModel
import Synchronization

/// Checks that the files and devices for the VMs' disks exist.
///
/// It has its own thread, because a dead server can block a call indefinitely.
package final class StorageProbe: Sendable {
    private struct SharedState {
        var wanted: Set<String> = []
        var missing: Set<String> = []
        /// The path being checked, and since when.
        var current: (path: String, since: MonotonicInstant)?
    }
    private let shared = Mutex(SharedState())
    private let waker: Waker

    /// How often each path is checked.
    private static let interval = TimeSpan.seconds(10)
    /// Storage that does not answer within this time counts as missing.
    private static let patience = TimeSpan.seconds(10)

    /// Starts its thread, which lives as long as the process.
    package init() throws(SystemError) {
        waker = try Waker()
        _ = try PlatformThread.start(name: "hf-storages") { [self] in
            while true {
                look()
                _ = waker.wait(until: BootClock().now() + StorageProbe.interval)
            }
        }
    }

    /// Which of the `wanted` paths are not there.
    ///
    /// A path that was not checked yet counts as present. Does not block.
    package func missing(of wanted: Set<String>, now: MonotonicInstant) -> Set<String> {
        let (isNew, missing) = shared.withLock { shared in
            let isNew = shared.wanted != wanted
            shared.wanted = wanted
            var missing = shared.missing.intersection(wanted)
            if let current = shared.current, now - current.since > StorageProbe.patience {
                // Other paths in the same folder are on the same server.
                let folder = StorageProbe.folder(of: current.path)
                missing.formUnion(wanted.filter { StorageProbe.folder(of: $0) == folder })
            }
            return (isNew, missing)
        }
        if isNew { waker.wake() }
        return missing
    }

    private func look() {
        let clock = BootClock()
        for path in shared.withLock({ $0.wanted }).sorted() {
            let since = clock.now()
            shared.withLock { $0.current = (path, since) }
            let isThere = (try? FileStatus.of(path)) != nil
            shared.withLock { shared in
                shared.current = nil
                if isThere { shared.missing.remove(path) } else { shared.missing.insert(path) }
            }
        }
    }

    private static func folder(of path: String) -> Substring {
        path.lastIndex(of: "/").map { path[..<$0] } ?? ""
    }
}
