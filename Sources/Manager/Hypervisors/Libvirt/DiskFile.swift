import FoundationEssentials
import LinuxPlatform
import ManagerAPI

/// A file or device that a VM opens, whatever links lead to it.
///
/// Making one may block.
struct DiskFile: Hashable, Sendable {
    /// Equal for all names of one file or device, on one host.
    struct Key: Hashable, Sendable {
        let device: UInt64
        /// 0 for a block device, which can have several nodes.
        let inode: UInt64

        init(_ status: FileStatus) {
            let numbers = status.kind == .block ? status.device : status.filesystem
            device = UInt64(numbers.major) << 32 | UInt64(numbers.minor)
            inode = status.kind == .block ? 0 : status.inode
        }
    }

    let path: String
    let key: Key
    let use: GuestNeeds.DiskUse

    init?(_ path: String, use: GuestNeeds.DiskUse) {
        guard let status = try? FileStatus.of(path), status.kind == .regular || status.kind == .block else {
            return nil
        }
        (self.path, key, self.use) = (path, Key(status), use)
    }

    /// The disk at `path`, and the images below it.
    static func all(of disk: DomainDisk, at path: String) -> [DiskFile] {
        // A guest decides what its raw disk holds, so that header means nothing.
        let bases = disk.format == "qcow2" ? DiskImages.chain(of: path).dropFirst() : []
        return ([DiskFile(path, use: disk.use)] + bases.map { DiskFile($0, use: .read) }).compactMap { $0 }
    }

    /// The file systems that only one host can mount; any other may be shared.
    private static let localKinds: Set<Substring> = [
        "ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "bcachefs", "tmpfs", "overlay",
    ]

    /// Where the regular file at `path` is; nil for anything else.
    static func home(of path: String) -> DiskHomes.File? {
        guard let status = try? FileStatus.of(path), status.kind == .regular,
            let table = try? SmallFile.read("/proc/self/mounts", limit: 1 << 20)
        else { return nil }
        let isLocal = isLocal(DiskImages.resolved(path), mounts: String(decoding: table, as: UTF8.self))
        let device = "\(status.filesystem.major):\(status.filesystem.minor)"
        return DiskHomes.File(inode: status.inode, localDevice: isLocal ? device : nil)
    }

    /// A mount hides all earlier ones at and below its folder.
    static func isLocal(_ path: String, mounts: String) -> Bool {
        let rows = mounts.split(separator: "\n").map { $0.split(separator: " ") }.filter { $0.count > 2 }
        let holders = rows.filter { path.hasPrefix($0[1].replacing("\\040", with: " ") + "/") }
        // The root can stand anywhere in the table.
        return (holders.last ?? rows.last { $0[1] == "/" }).map { localKinds.contains($0[2]) } ?? false
    }
}

/// The files of all VMs of the pool, as this host sees them.
struct DiskRegister: Sendable {
    /// By UUID: the paths of the disks, whether or not this host reaches them.
    var paths: [String: [(path: String, isRaw: Bool)]] = [:]
    private var files: [String: [DiskFile]] = [:]
    private var users: [DiskFile.Key: Set<String>] = [:]

    var all: [DiskFile] { Array(files.values.joined()) }
    var allPaths: Set<String> { Set(paths.values.joined().map(\.path)) }
    /// The disks whose content their guests decide.
    var rawDisks: Set<String> { Set(paths.values.joined().filter(\.isRaw).map(\.path)) }

    mutating func set(_ list: [DiskFile], of uuid: String) {
        for file in files[uuid] ?? [] {
            users[file.key]?.remove(uuid)
            if users[file.key]?.isEmpty == true { users[file.key] = nil }
        }
        files[uuid] = list.isEmpty ? nil : list
        for file in list { users[file.key, default: []].insert(uuid) }
    }

    /// Says which of the `rivals` has one of these files too, if either VM writes it.
    ///
    /// `rivals` gives the name of a VM that counts. It may block.
    func clash(_ list: [DiskFile], of uuid: String, rivals: (String) -> String?) -> String? {
        for own in list {
            for user in (users[own.key] ?? []).sorted() where user != uuid {
                // A new file can have the inode of one that was deleted.
                let other = files[user]?.first {
                    $0.key == own.key && $0.use.conflicts(with: own.use)
                        && DiskFile($0.path, use: $0.use) == $0
                }
                guard let other, let name = rivals(user) else { continue }
                let alias = other.path == own.path ? "" : " (as \(other.path))"
                return
                    "the VM '\(name)' has the disk \(own.path) already\(alias), and two users would destroy it;"
                    + " use another disk, or mark it <shareable/> in both"
            }
        }
        return nil
    }
}

extension DomainDisk {
    var use: GuestNeeds.DiskUse { !isWritable ? .read : isShareable ? .share : .write }
}
