import LinuxPlatform
import ManagerAPI
package import ManagerCore
import Mounts
package import PoolModel
import Synchronization

/// Checks that the files, devices and servers for the VMs' disks exist and answer.
///
/// A dead server can block a call indefinitely, so each mount, device and list of servers is checked on its
/// own thread.
package final class StorageProbe: Sendable {
    /// Paths that fail together.
    private struct Group {
        var paths: Set<String> = []
        /// The error of each path that has one.
        var errors: [String: String] = [:]
        var dueAt = MonotonicInstant.distantPast
        /// When the call under way began.
        var busySince: MonotonicInstant?
    }

    private let wanted = Mutex<Set<String>>([])
    private let groups = Mutex<[String: Group]>([:])

    /// How often each path is checked.
    private static let interval = TimeSpan.seconds(10)
    /// The same after an error.
    ///
    /// The end of an outage must be seen before any host acts on it.
    private static let retryInterval = TimeSpan.seconds(2)
    /// Storage that does not answer within this time counts as failing.
    private static let timeout = TimeSpan.seconds(10)

    private let threads = Mutex<[String: PlatformThread]>([:])

    package init() {}

    /// Which of `paths` cannot be used.
    ///
    /// One that was not checked yet counts as present. Does not block.
    package func missing(of paths: Set<String>, now: MonotonicInstant) -> MissingStorages {
        if wanted.withLock({ exchange(&$0, with: paths) }) != paths { regroup(paths) }
        var missing = MissingStorages()
        for (name, group) in groups.withLock({ $0 }) {
            for (path, error) in group.errors where group.paths.contains(path) {
                missing.all.insert(path)
                if error != "ENOENT" { missing.failing.insert(path) }
            }
            if let since = group.busySince {
                if now - since > StorageProbe.timeout { missing.failing.formUnion(group.paths) }
            } else if now >= group.dueAt, !group.paths.isEmpty {
                begin(name, group.paths, now)
            }
        }
        missing.all.formUnion(missing.failing)
        return missing
    }

    private func regroup(_ paths: Set<String>) {
        let table = try? MountTable()
        let sorted = Dictionary(grouping: paths) { path in
            guard path.hasPrefix("/"), !path.hasPrefix("/dev/") else { return path }
            return table?.mount(holding: path)?.folder ?? "/"
        }
        groups.withLock { groups in
            for name in Set(groups.keys).union(sorted.keys) {
                groups[name, default: Group()].paths = Set(sorted[name] ?? [])
            }
            for name in sorted.keys { groups[name]?.dueAt = .distantPast }
        }
    }

    private func begin(_ name: String, _ paths: Set<String>, _ now: MonotonicInstant) {
        groups.withLock { $0[name]?.busySince = now }
        let thread = try? PlatformThread.start(name: "hf-storages") { [self] in
            var errors: [String: String] = [:]
            for path in paths {
                // One server of a disk is enough.
                for target in path.hasPrefix("tcp:") ? path.split(separator: " or ") : [path[...]] {
                    errors[path] = StorageProbe.error(of: String(target))
                    groups.withLock { $0[name]?.busySince = BootClock().now() }
                    if errors[path] == nil { break }
                }
            }
            groups.withLock { [errors] groups in
                let present = groups[name]?.paths ?? []
                let pause = errors.isEmpty ? StorageProbe.interval : StorageProbe.retryInterval
                groups[name] = Group(
                    paths: present,
                    errors: errors,
                    dueAt: present == paths ? now + pause : now
                )
            }
        }
        if thread == nil { groups.withLock { $0[name]?.busySince = nil } }
        // The group's former thread has done its last step.
        threads.withLock { exchange(&$0[name], with: thread) }?.join()
    }

    /// Reads the first block past the cache.
    ///
    /// Errors that say nothing about the storage do not count.
    private static func error(of path: String) -> String? {
        if case .tcp(let host, let port) = ReadinessCheck(path) {
            return TCPPort.accepts(host, port) ? nil : "ETIMEDOUT"
        }
        do throws(SystemError) {
            _ = try Descriptor.open(path, [.read, .direct, .nonblocking]).read(4096, at: 0, path: path)
            return nil
        } catch {
            // A start activates it.
            if error.name == "ENOENT", (try? LogicalVolume.at(path)) != nil { return nil }
            return ["ENOENT", "EIO", "ESTALE", "ENXIO", "ENODEV", "ENOTCONN", "ETIMEDOUT"].first {
                $0 == error.name
            }
        }
    }

}
