import ManagerAPI
import StorageAccess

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
                // Check the path again, because a new file can have the inode of a deleted file.
                let other = files[user]?.first {
                    $0.key == own.key && $0.use.conflicts(with: own.use)
                        && ($0.localPath == nil || DiskFile($0.path, use: $0.use)?.key == own.key)
                }
                return other.map { (user, own, $0) }
            }
        }
    }

    /// Says which of the `rivals` shares a written file with this VM; `rivals` gives the name of a VM that
    /// counts.
    ///
    /// The disk of a VM that `isOff` may be read.
    func clash(
        _ list: [DiskFile],
        of uuid: String,
        isOff: (String) -> Bool = { _ in false },
        rivals: (String) -> String?
    ) -> VMConflict? {
        for (user, own, other) in sharers(of: list, besides: uuid) {
            if own.use == .read && isOff(user) || other.use == .read && isOff(uuid) { continue }
            guard let name = rivals(user) else { continue }
            return .sameDisk(vm: name, disk: own.path, alias: other.path == own.path ? nil : other.path)
        }
        return nil
    }
}

extension DomainDisk {
    var use: GuestNeeds.DiskUse { !isWritable ? .read : isShareable ? .share : .write }

    /// The formats that the definition states for its images, by path.
    var formats: [String: String] {
        layers.reduce(into: [:]) { formats, layer in if let path = layer.path { formats[path] = layer.format }
        }
    }

    /// The disk's images on this host, where the top image is at `path`; it may block.
    func images(at path: String) -> [ImageLayer] {
        ImageLayer(path: path, isQCOW2: format == "qcow2").chain(formats: formats)
    }

    /// The files that the emulator opens for the disk, where the top image is at `path`; it may block.
    func files(at path: String) -> [DiskFile] {
        DiskFile.all(of: images(at: path), name: name ?? path, use: use)
    }
}
