import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess
import Synchronization

/// Looks for a file that took a disk's place while no manager watched (decision 0102).
///
/// Every call may block.
struct SuccessorSearch: Sendable {
    let unwatched: ClosedRange<Int64>
    /// Further directories to search.
    var directories: [String] = []
    /// The files of the pool's VMs.
    var known: [DiskFile] = []
    var listings = Listings()

    /// A working manager gives a sign of life more often than this, in seconds.
    private static let silence: Int64 = 8
    private static let timeout = TimeSpan.seconds(3)
    private static let entryLimit = 20_000

    /// The directories that were read for one period, so that the VMs of a lost host share that work.
    final class Listings: Sendable {
        fileprivate let all = Mutex<(period: ClosedRange<Int64>?, directories: [String: Listing])>((nil, [:]))
    }

    fileprivate struct Listing: Sendable {
        var entryCount = 0
        var directories: [String] = []
        /// The files that may have become a disk in the period.
        var suspects: [String] = []
    }

    /// Why the disk `name`, which has these images, may be stale; nil if nothing was found in time.
    ///
    /// `isExplained` tells the files that are known to be something else, such as another guest's disk.
    func hold(
        on name: String,
        images: [ImageLayer],
        except isExplained: (String, FileStatus) -> Bool
    ) -> Hold? {
        let (path, isQCOW2) = (images[0].path, images[0].isQCOW2)
        guard let disk = DiskImages.freshStatus(of: path) else { return nil }
        // The time of a device's node says nothing about its content.
        let written = disk.kind == .regular ? disk.modified : 0
        for base in images.dropFirst().map(\.path) {
            guard let status = DiskImages.freshStatus(of: base), status.kind == .regular,
                status.modified > written, unwatched.contains(status.modifiedSeconds)
            else { continue }
            return .newerImage(disk: name, candidates: [base], sign: .commit)
        }
        let size = isQCOW2 ? DiskImages.virtualSize(of: path) : disk.byteCount
        let below = Set(images.dropFirst().compactMap { DiskFile($0.path, use: .read)?.key })
        let finds = Finds()
        _ = BoundedCall.within(SuccessorSearch.timeout) {
            walk(from: roots(of: path, disk)) { other in
                guard let status = DiskImages.freshStatus(of: other), status.modified >= written,
                    !isKnown(other, status), DiskFile.Key(status) != DiskFile.Key(disk)
                else { return }
                let bases = bases(of: other)
                if bases.contains(DiskFile.Key(disk)) {
                    finds.all.withLock { $0.overlays.append((other, status)) }
                } else if disk.kind == .regular, bases.isSubset(of: below),
                    DiskImages.virtualSize(of: other) == size,
                    // Skip a blank file, such as another VM's new disk; it has no data to lose.
                    !DiskImages.isBlank(other, byteCount: status.byteCount)
                {
                    finds.all.withLock { $0.copies.append((other, status)) }
                }
            }
        }
        let found = finds.all.withLock { $0 }
        if let (overlay, _) = found.overlays.first(where: { !isExplained($0, $1) }) {
            return .newerImage(disk: name, candidates: [overlay], sign: .overlay)
        }
        let copies = found.copies.filter { !isExplained($0, $1) }.map(\.0)
        return copies.isEmpty
            ? nil : .newerImage(disk: name, candidates: Array(copies.prefix(3)), sign: .copy)
    }

    /// The findings so far, which count even if the search then hangs.
    private final class Finds: Sendable {
        let all = Mutex<(overlays: [(String, FileStatus)], copies: [(String, FileStatus)])>(([], []))
    }

    /// The backing files that the headers name, down to a raw disk.
    ///
    /// No program gets to read a file whose format nobody has stated.
    private func bases(of path: String) -> Set<DiskFile.Key> {
        let files = sequence(state: DiskFile(path, use: .read)) { file -> DiskFile? in
            guard let upper = file, !known.contains(where: { $0.isRaw && $0.key == upper.key }) else {
                return nil
            }
            file = DiskImages.backing(of: upper.path).flatMap { DiskFile($0, use: .read) }
            return file
        }
        return Set(files.prefix(200).map(\.key))
    }

    private func isKnown(_ path: String, _ status: FileStatus) -> Bool {
        // Also match by inode and name, because two mounts of one share have different device numbers.
        let name = path.dropFirst(DiskImages.directory(of: path).count)
        return known.contains {
            $0.key == DiskFile.Key(status) || $0.key.inode == status.inode && $0.path.hasSuffix(name)
        }
    }

    /// The nearest directories come first.
    private func roots(of path: String, _ disk: FileStatus) -> [String] {
        let own = [path, Directory.resolved(path)].map(DiskImages.directory(of:))
        let above = own.map(DiskImages.directory(of:)).filter { directory in
            (try? FileStatus.of(directory)).map { $0.filesystem == disk.filesystem } == true
        }
        let others = Set(known.filter { $0.use == .write }.map { DiskImages.directory(of: $0.path) }).sorted()
        return (own + above + directories + others).filter { $0.count > 1 && !($0 + "/").hasPrefix("/dev/") }
    }

    /// Visits directories level by level, and shows their suspects to `judge`.
    private func walk(from roots: [String], judge: (String) -> Void) {
        var (queue, seen, entries) = (roots[...], Set<String>(), 0)
        let deadline = BootClock().now() + SuccessorSearch.timeout
        while let directory = queue.popFirst(), entries < SuccessorSearch.entryLimit,
            BootClock().now() < deadline
        {
            guard seen.insert(Directory.resolved(directory)).inserted else { continue }
            let listing = listing(of: directory)
            listing.suspects.forEach(judge)
            entries += listing.entryCount
            queue += listing.directories
        }
    }

    private func listing(of directory: String) -> Listing {
        if let known = listings.all.withLock({ $0.period == unwatched ? $0.directories[directory] : nil }) {
            return known
        }
        var listing = Listing()
        guard let own = DiskImages.freshStatus(of: directory) else { return listing }
        let names = (try? Directory.names(in: directory)) ?? []
        listing.entryCount = names.count
        // A backup writes files of a disk's size too. So a file counts only if it can be new, or if it was
        // written while the manager was clearly silent and has been left alone since.
        let mayBeNew = own.modifiedSeconds >= unwatched.lowerBound
        for path in names.sorted().map({ directory + "/" + $0 }) {
            guard let status = try? FileStatus.of(path), status.filesystem == own.filesystem else { continue }
            if status.kind == .directory { listing.directories.append(path) }
            let time = status.modifiedSeconds
            guard status.kind == .regular, unwatched.contains(time) else { continue }
            if mayBeNew
                || time > unwatched.lowerBound + SuccessorSearch.silence && time < unwatched.upperBound - 1
            {
                listing.suspects.append(path)
            }
        }
        listings.all.withLock { all in
            if all.period != unwatched { all = (unwatched, [:]) }
            all.directories[directory] = listing
        }
        return listing
    }
}

extension FileStatus {
    var modifiedSeconds: Int64 { modified / 1_000_000_000 }
}
