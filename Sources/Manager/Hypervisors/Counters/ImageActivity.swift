import LinuxPlatform
import PoolModel
import StorageAccess
import Synchronization

/// Tells whether somebody is still writing the image of a VM that runs nowhere, as in a restore.
final class ImageActivity: Sendable {
    /// How long an image must have been unchanged before its VM starts.
    struct Rule: Equatable {
        /// When the pool last counted the VM as running, in nanoseconds since 1970; nil if that is unknown.
        var ranUntil: Int64?
        /// The VM has run on this image before.
        var isKnownImage: Bool
        /// The last run was on another host, whose writes may arrive late.
        var hasChangedHost: Bool

        /// `modified` is the time of the last change on this host's clock, in nanoseconds since 1970.
        func quietTime(modified: Int64) -> TimeSpan {
            // A change up to the end of the run is the guest's own, unless further ones follow it.
            if let ranUntil, modified &- (hasChangedHost ? 2_000_000_000 : 100_000_000) <= ranUntil {
                return hasChangedHost ? .milliseconds(1200) : .zero
            }
            return isKnownImage ? ImageActivity.longestQuietTime : .seconds(3)
        }
    }

    static let longestQuietTime = TimeSpan.seconds(10)

    private struct SharedState {
        /// By path: the image's time, and since when this host has seen that.
        var seen: [String: (modified: Int64, since: MonotonicInstant)] = [:]
        /// By UUID, as in `Rule`.
        var ranUntil: [String: Int64] = [:]
        /// The VMs whose image was missing here, so that whatever appears is not the guest's own.
        var lacking: Set<String> = []
    }

    private let shared = Mutex(SharedState())
    private let counters: CounterStore

    init(counters: CounterStore) { self.counters = counters }

    /// Names the pool's VMs, and those of them that count as running.
    func track(_ uuids: Set<String>, running: Set<String>) {
        let now = WallClock.nanosecondsSince1970
        shared.withLock { shared in
            shared.ranUntil = shared.ranUntil.filter { uuids.contains($0.key) }.mapValues { min($0, now) }
            for uuid in running { shared.ranUntil[uuid] = .max }
        }
    }

    /// As in `Rule`, and `max` while the VM runs.
    func ranUntil(_ uuid: String) -> Int64? {
        shared.withLock { $0.lacking.contains(uuid) && $0.ranUntil[uuid] != .max ? nil : $0.ranUntil[uuid] }
    }

    func setImageMissing(_ isMissing: Bool, of uuid: String) {
        shared.withLock { if isMissing { $0.lacking.insert(uuid) } else { $0.lacking.remove(uuid) } }
    }

    /// The quiet time that the image has not reached yet; nil if it has, and for a block device.
    ///
    /// The call may block.
    func awaitedQuietTime(of path: String, _ rule: Rule) -> TimeSpan? {
        guard let status = DiskImages.freshStatus(of: path), status.kind == .regular else { return nil }
        let directory = DiskImages.directory(ofImage: path)
        let offset = directory.map { $0.isShared ? counters.clockOffset(of: $0.path) : 0 } ?? 0
        let (modified, now) = (status.modified &- offset, BootClock().now())
        let since = shared.withLock { shared in
            if shared.seen[path]?.modified != status.modified { shared.seen[path] = (status.modified, now) }
            return shared.seen[path]?.since ?? now
        }
        // Count this host's own observation too, because a file's time can lie in the future.
        let milliseconds = WallClock.nanosecondsSince1970 / 1_000_000 - modified / 1_000_000
        let age = max(now - since, .milliseconds(Int(min(max(milliseconds, 0), 3_600_000))))
        let needed = rule.quietTime(modified: modified)
        return age < needed ? needed : nil
    }
}
