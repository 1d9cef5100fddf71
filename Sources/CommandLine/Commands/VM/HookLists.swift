import FoundationEssentials
import LinuxPlatform
import ManagerAPI
import Mounts
import PoolModel
import StorageAccess
import Synchronization

/// What the libvirt hook can find out by itself, from the lists that the manager has left ([OWN-2]).
struct HookLists: Sendable {
    private let uuids: Set<Substring>
    /// Nil if the list cannot be read.
    private let disks: GuardedDisks?

    /// How long to wait for the domain's own storage; without an answer it could not start anyway.
    private static let ownLimit = TimeSpan.seconds(4)
    /// How long to wait for each mount with disks of the pool.
    ///
    /// A dead server must not keep other domains from starting.
    private static let mountLimit = TimeSpan.seconds(0.5)

    init(directory: String) {
        func content(_ name: String) -> [UInt8] {
            (try? SmallFile.read("\(directory)/\(name)", limit: 64 << 20)) ?? []
        }
        uuids = Set(String(decoding: content("vms"), as: UTF8.self).split(separator: "\n"))
        disks = try? JSONDecoder().decode(GuardedDisks.self, from: Data(content("disks")))
    }

    /// Whether the domain touches a disk of the pool, under whatever name; it waits some seconds at most.
    func finding(about domain: HookDomain, uuid: String) -> StartHook.Finding {
        guard !uuids.contains(uuid[...]) else { return .poolVM }
        guard let disks else { return .unknown("the list of the pool's disks cannot be read") }
        guard let sources = domain.sources else { return .unknown("its definition cannot be read") }
        guard !disks.all.isEmpty else { return .unrelated }
        for source in sources {
            if let disk = disks.all.first(where: source.mayBeByName) {
                return .sharesDisk(disk.key.name, vm: disk.vm)
            }
            if case .volume(let name) = source.place, source.path == nil {
                return .unknown("only libvirt knows where the \(name) is")
            }
        }
        guard let own = BoundedCall.within(Self.ownLimit, { sources.flatMap(DomainFile.all) }) else {
            return .unknown("its storage does not answer")
        }
        let shared = own.isEmpty ? nil : Self.first(of: disks, among: own)
        return shared.map { .sharesDisk($0.key.name, vm: $0.vm) } ?? .unrelated
    }

    /// A file or device that the domain would open.
    private struct DomainFile: Sendable {
        let file: DiskFile
        let home: DiskHomes.File?

        static func all(of source: HookDomain.Source) -> [DomainFile] {
            guard let path = source.path else { return [] }
            let images = ImageLayer(path: path, isQCOW2: source.isQCOW2).chain()
            // A logical volume that is not active yet has only its name.
            let absent = DiskFile(name: path, key: .device(id: path), use: source.use)
            let files = DiskFile.all(of: images, name: path, use: source.use)
            return (files.isEmpty ? [absent] : files).map {
                DomainFile(file: $0, home: DiskFile.home(of: $0.path))
            }
        }
    }

    /// What the path of one of the pool's disks leads to on this host.
    private final class Looks: Sendable {
        let all = Mutex<[String: [DiskFile.Key]]>([:])
    }

    private static func first(of disks: GuardedDisks, among own: [DomainFile]) -> GuardedDisks.Disk? {
        let table = try? MountTable()
        let placed = disks.all.map { (disk: $0, path: HookDomain.path(of: $0.key.name)) }
        let looks = Looks()
        for paths in Dictionary(
            grouping: placed.compactMap(\.path),
            by: { table?.mount(holding: $0)?.directory }
        ).values {
            _ = BoundedCall.within(mountLimit) {
                for path in paths {
                    let keys = DiskFile.all(
                        of: [ImageLayer(path: path, isQCOW2: false)],
                        name: path,
                        use: .read
                    ).map(\.key)
                    looks.all.withLock { $0[path] = keys }
                }
            }
        }
        let found = looks.all.withLock { $0 }
        return placed.first { disk, path in
            own.contains { own in
                guard own.file.use.conflicts(with: disk.use) else { return false }
                if let id = disk.key.file?.deviceID, own.file.key == .device(id: id) {
                    return true
                }
                guard let path else {
                    // Compare by file name: this host does not know the storage pool, but may have its
                    // directory.
                    let volume =
                        disk.key.name.hasPrefix(VolumePlace.prefix) ? disk.key.name.drop { $0 != "/" } : "//"
                    return own.file.path.hasSuffix(volume)
                        && DiskKey(disk.key.name, on: disks.host, file: own.home).mayBe(disk.key)
                }
                guard let keys = found[path] else {
                    return mayBe(own, unanswered: disk, on: table?.mount(holding: path))
                }
                return (keys.contains(own.file.key) || path == own.file.path)
                    && DiskKey(disk.key.name, on: disks.host, file: own.home).mayBe(disk.key)
            }
        }?.disk
    }

    /// Compares with a disk whose storage does not answer, by what the pool has recorded of it.
    private static func mayBe(_ own: DomainFile, unanswered disk: GuardedDisks.Disk, on mount: Mount?) -> Bool
    {
        guard let home = own.home else { return true }
        if let recorded = disk.key.file {
            return (recorded.device, recorded.inode) == (home.device, home.inode)
        }
        return mount?.isLocal != false || home.device == nil && home.localDevice == nil
    }

    /// The files that libvirt is about to give to root or to delete, and that another host may be using.
    ///
    /// libvirt migrates no VM with a local or transient disk, so those are at risk only if `isAbandoned`.
    func sharedFiles(of domain: HookDomain, uuid: String, isAbandoned: Bool) -> [String] {
        let isInPool = isAbandoned || uuids.contains(uuid[...])
        let written = (domain.sources ?? []).filter { $0.use == .write || $0.isTransient && isAbandoned }
        let paths = Set((written.compactMap(\.path) + domain.stateFiles).map(Directory.resolved)).sorted()
        return paths.filter { path in
            guard !path.contains("\n"), (try? FileStatus.of(path))?.kind == .regular,
                isAbandoned || DiskFile.home(of: path)?.localDevice == nil
            else { return false }
            // Check other domains too: a rescue system or backup proxy can have the disk of a pool's VM.
            let own = DiskFile(path, use: .write).map { DomainFile(file: $0, home: DiskFile.home(of: path)) }
            return isInPool || disks.flatMap { Self.first(of: $0, among: own.map { [$0] } ?? []) } != nil
        }
    }
}

extension HookDomain.Source {
    /// Whether this network disk may be `disk`, ignoring addresses, because one server can have many.
    fileprivate func mayBeByName(_ disk: GuardedDisks.Disk) -> Bool {
        guard case .network(let scheme, let name) = place, use.conflicts(with: disk.use) else { return false }
        if disk.key.name.hasPrefix(VolumePlace.prefix) {
            return name.hasSuffix(disk.key.name.drop { $0 != "/" })
                && HookDomain.path(of: disk.key.name) == nil
        }
        guard disk.key.name.hasPrefix(scheme + "://") else { return false }
        // The case of an iSCSI name does not count, and its LUN is 0 unless it is given.
        let theirs = disk.key.name.lowercased()
        let own = scheme == "iscsi" && !name.contains("/") ? name + "/0" : name
        return theirs.hasSuffix("/" + own.lowercased())
    }
}
