import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import Mounts

/// A file or device that a VM opens, whatever links lead to it.
///
/// Making one may block.
struct DiskFile: Hashable, Sendable {
    /// Equal for all names of one file or device.
    enum Key: Hashable, Sendable, CustomStringConvertible {
        /// Valid on one host only; a block device can have several nodes, so its `inode` is 0.
        case node(device: UInt64, inode: UInt64)
        /// As `DeviceIdentity` gives it.
        case device(id: String)

        var description: String {
            switch self {
            case .node(let device, let inode): "\(device):\(inode)"
            case .device(let id): id
            }
        }

        init(_ status: FileStatus) {
            let isDevice = status.kind == .block
            if isDevice, let id = DeviceIdentity().of(status.device) {
                self = .device(id: id)
                return
            }
            let numbers = isDevice ? status.device : status.filesystem
            self = .node(
                device: UInt64(numbers.major) << 32 | UInt64(numbers.minor),
                inode: isDevice ? 0 : status.inode
            )
        }

        var inode: UInt64? { if case .node(_, let inode) = self { inode } else { nil } }
    }

    /// As in `GuestNeeds.disks`.
    var name: String
    /// Nil for a device that is known from the pool record, and may have any path on this host.
    var localPath: String?
    let key: Key
    let use: GuestNeeds.DiskUse
    /// A guest decides what its header says.
    var isRaw = false

    var path: String { localPath ?? name }

    init?(_ path: String, use: GuestNeeds.DiskUse) {
        guard let status = try? FileStatus.of(path), status.kind == .regular || status.kind == .block else {
            return nil
        }
        self.init(name: path, key: Key(status), use: use)
        localPath = path
    }

    init(name: String, key: Key, use: GuestNeeds.DiskUse) {
        self.name = name
        self.key = key
        self.use = use
    }

    /// The disk at `path`, the images below it, and the files behind those that are loop devices.
    static func all(of disk: DomainDisk, at path: String) -> [DiskFile] {
        disk.images(at: path).enumerated().flatMap { depth, image in
            let behind = (try? FileStatus.of(image.path)).flatMap {
                $0.kind == .block ? DeviceIdentity().file(behind: $0.device) : nil
            }
            return [image.path, behind].compactMap { place -> DiskFile? in
                var file = place.flatMap { DiskFile($0, use: depth == 0 ? disk.use : .read) }
                file?.name = depth == 0 ? disk.name ?? path : image.path
                file?.isRaw = !image.isQCOW2
                return file
            }
        }
    }

    /// Which file or device is at `path`; nil if there is none.
    static func home(of path: String) -> DiskHomes.File? {
        guard let status = try? FileStatus.of(path) else { return nil }
        if status.kind == .block {
            return DiskHomes.File(
                device: DeviceIdentity().of(status.device).map { .named(id: $0) } ?? .anonymous
            )
        }
        guard status.kind == .regular || status.kind == .directory, let table = try? MountTable() else {
            return nil
        }
        let isLocal = table.mount(holding: DiskImages.resolved(path))?.isLocal == true
        let device = "\(status.filesystem.major):\(status.filesystem.minor)"
        return DiskHomes.File(inode: status.inode, localDevice: isLocal ? device : nil)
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

    /// Whether `path` leads to a disk whose content a guest decides; it may block.
    func isRaw(_ path: String) -> Bool {
        if paths.values.joined().contains(where: { $0.isRaw && $0.path == path }) { return true }
        guard let file = DiskFile(path, use: .write) else { return false }
        return sharers(of: [file], besides: "").contains { $0.other.isRaw }
    }

    mutating func set(_ list: [DiskFile], of uuid: String) {
        for file in files[uuid] ?? [] {
            users[file.key]?.remove(uuid)
            if users[file.key]?.isEmpty == true { users[file.key] = nil }
        }
        files[uuid] = list.isEmpty ? nil : list
        for file in list { users[file.key, default: []].insert(uuid) }
    }

    /// The other VMs that have one of these files too, if either side writes it; it may block.
    func sharers(of list: [DiskFile], besides uuid: String) -> [(
        uuid: String, own: DiskFile, other: DiskFile
    )] {
        list.flatMap { own in
            (users[own.key] ?? []).subtracting([uuid]).sorted().compactMap { user in
                // A new file can have the inode of one that was deleted.
                let other = files[user]?.first {
                    $0.key == own.key && $0.use.conflicts(with: own.use)
                        && ($0.localPath == nil || DiskFile($0.path, use: $0.use)?.key == own.key)
                }
                return other.map { (user, own, $0) }
            }
        }
    }

    /// Says which of the `rivals` is such a VM; `rivals` gives the name of a VM that counts.
    ///
    /// The disk of a VM that `isOff` may be read.
    func clash(
        _ list: [DiskFile],
        of uuid: String,
        isOff: (String) -> Bool = { _ in false },
        rivals: (String) -> String?
    ) -> String? {
        for (user, own, other) in sharers(of: list, besides: uuid) {
            if own.use == .read && isOff(user) || other.use == .read && isOff(uuid) { continue }
            guard let name = rivals(user) else { continue }
            let alias = other.path == own.path ? "" : " (as \(other.path))"
            return
                "the VM '\(name)' has the disk \(own.path) already\(alias), and two users would destroy it;"
                + " use another disk, or mark it <shareable/> in both"
        }
        return nil
    }
}

extension DomainDisk {
    var use: GuestNeeds.DiskUse { !isWritable ? .read : isShareable ? .share : .write }
}
