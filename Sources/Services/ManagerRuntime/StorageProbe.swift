package import LinuxPlatform
package import ManagerCore
package import PoolModel
import Synchronization

/// Checks that the files and devices for the VMs' disks exist and can be read.
///
/// It has its own thread, because a dead server can block a call indefinitely.
package final class StorageProbe: Sendable {
    private struct SharedState {
        var wanted: Set<String> = []
        var missing = MissingStorages()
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
                // The end of an outage must be seen before any host acts on it.
                let pause = shared.withLock { $0.missing.all.isEmpty } ? StorageProbe.interval : .seconds(2)
                _ = waker.wait(until: BootClock().now() + pause)
            }
        }
    }

    /// Which of the `wanted` paths are not there.
    ///
    /// A path that was not checked yet counts as present. Does not block.
    package func missing(of wanted: Set<String>, now: MonotonicInstant) -> MissingStorages {
        let (isNew, missing) = shared.withLock { shared in
            let isNew = shared.wanted != wanted
            shared.wanted = wanted
            shared.missing.all.formIntersection(wanted)
            shared.missing.failing.formIntersection(wanted)
            var missing = shared.missing
            if let current = shared.current, now - current.since > StorageProbe.patience {
                // Other paths in the same folder are on the same server.
                let folder = StorageProbe.folder(of: current.path)
                missing.failing.formUnion(wanted.filter { StorageProbe.folder(of: $0) == folder })
                missing.all.formUnion(missing.failing)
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
            let error = StorageProbe.error(of: path)
            shared.withLock { shared in
                shared.current = nil
                shared.missing.all.remove(path)
                shared.missing.failing.remove(path)
                guard let error else { return }
                shared.missing.all.insert(path)
                if error != "ENOENT" { shared.missing.failing.insert(path) }
            }
        }
    }

    /// Reads the first block past the cache.
    ///
    /// Errors that say nothing about the storage do not count.
    private static func error(of path: String) -> String? {
        do throws(SystemError) {
            _ = try Descriptor.open(path, [.read, .direct, .nonblocking]).read(4096, at: 0, path: path)
            return nil
        } catch {
            return ["ENOENT", "EIO", "ESTALE", "ENXIO", "ENODEV", "ENOTCONN", "ETIMEDOUT"].first {
                $0 == error.name
            }
        }
    }

    private static func folder(of path: String) -> Substring {
        path.lastIndex(of: "/").map { path[..<$0] } ?? ""
    }
}
