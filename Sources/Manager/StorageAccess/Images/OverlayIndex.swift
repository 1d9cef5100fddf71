import LinuxPlatform
import PoolModel
import Synchronization

/// Remembers which files of a directory are overlays, so that many disks can be watched with one listing.
///
/// Every call may block.
package final class OverlayIndex: Sendable {
    private struct Listing {
        let directoryTime: Int64
        /// By the inode of their base.
        let overlays: [UInt64: [String]]
        /// When the listing is renewed if the directory has changed, and when in any case.
        let earliest: MonotonicInstant
        let latest: MonotonicInstant
    }

    private let listings = Mutex<[String: Listing]>([:])

    package init() {}

    /// The files beside `path` that were overlays of it a short while ago.
    package func candidates(beside path: String) -> [String] {
        // Do not cache /dev/mapper, because the volumes of all groups share that directory.
        guard !path.hasPrefix("/dev/mapper/") else { return DiskImages.neighbours(of: path) }
        let (directory, begun) = (DiskImages.directory(of: path), BootClock().now())
        guard let time = try? FileStatus.of(directory).modified, let base = try? FileStatus.of(path) else {
            return []
        }
        let former = listings.withLock { $0[directory] }
        if let former, begun < (former.directoryTime == time ? former.latest : former.earliest) {
            return former.overlays[base.inode] ?? []
        }
        var overlays: [UInt64: [String]] = [:]
        for other in DiskImages.neighbours(of: path) {
            guard let below = DiskImages.backing(of: other).flatMap({ try? FileStatus.of($0) }) else {
                continue
            }
            overlays[below.inode, default: []].append(other)
        }
        // Listing takes a twentieth of the time at most. A new file gets its header later, so a directory
        // that has changed is listed twice.
        let earliest = begun + max(.seconds(2), (BootClock().now() - begun) * 20)
        let latest = former?.directoryTime == time ? max(earliest, begun + .seconds(300)) : earliest
        let listing = Listing(directoryTime: time, overlays: overlays, earliest: earliest, latest: latest)
        listings.withLock { $0[directory] = listing }
        return overlays[base.inode] ?? []
    }
}
