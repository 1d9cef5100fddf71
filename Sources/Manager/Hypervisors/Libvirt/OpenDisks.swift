import LinuxPlatform
import ManagerAPI
import StorageAccess

/// How the files that an emulator has open compare with libvirt's description of its domain ([OWN-5]).
///
/// libvirt can be wrong. If libvirtd ends in the middle of a snapshot, QEMU goes on to the overlay, and the
/// next libvirtd still names the base.
struct OpenDisks: Equatable, Sendable {
    /// The emulator writes each of the domain's files and devices, or is known to have replaced it.
    private(set) var isComplete = true
    /// By the name of a disk that the emulator no longer writes: the images that it writes instead, sorted.
    private(set) var replaced: [String: [String]] = [:]
    /// By the name of a disk: an open overlay of it that libvirt does not name, and that may take its place.
    private(set) var overlays: [String: String] = [:]
    /// By path: the other files and devices that the emulator has open.
    private(set) var unlisted: [String: GuestNeeds.DiskUse] = [:]

    /// Logs, pid files and deleted files are no disks.
    private static let otherDirectories = ["/var/log/", "/run/libvirt/", "/proc/", "/sys/"]

    /// Compares; `place` finds the path of a volume, and `status` reads libvirt's status file.
    ///
    /// It may block on storage, unless the domain names all files as the kernel does.
    init(
        _ domain: DomainXML,
        files: [OpenFile],
        place: (DomainDisk) -> String?,
        status: () -> String = { "" }
    ) {
        let images = domain.disks.flatMap(\.images).compactMap(place)
        let listed = Set(images + domain.firmware + domain.storages)
        let open = OpenDisks.name(files, as: listed)
        let written = Set(open.filter(\.value).keys)
        unlisted = open.filter { !listed.contains($0.key) }.mapValues { $0 ? .write : .read }
        let strays = written.subtracting(listed).sorted()
        let bases = strays.reduce(into: [String: String]()) { $0[$1] = DiskImages.backingName(in: $1) }
        for disk in domain.disks
        where disk.isWritable && !disk.isRemovable && disk.tree.attributes["type"] != "dir" {
            guard let name = disk.name else { continue }
            let path = place(disk)
            let above = strays.filter { stray in
                guard let path else { return bases[stray]?.contains(":") == true }
                return DiskImages.backing(of: stray).map(Directory.resolved) == Directory.resolved(path)
            }
            guard let path, !written.contains(path) else {
                // Skip overlays that libvirt's status file names, such as the scratch file of a backup.
                overlays[name] = above.first { !status().contains("'\($0)'") }
                continue
            }
            var next =
                disk.images.filter { place($0).map(written.contains) == true }.compactMap(\.name) + above
            // Fall back on any possible qcow2 file: an overlay made beforehand need not name its base.
            if next.isEmpty, open[path] != nil { next = strays.filter { !DiskImages.isSurelyNotQCOW2($0) } }
            if next.isEmpty { isComplete = false } else { replaced[name] = next.sorted() }
        }
    }

    /// Whether each open file or device is written, by its path in `listed` if it has one there.
    private static func name(_ files: [OpenFile], as listed: Set<String>) -> [String: Bool] {
        var byKey: [DiskFile.Key: String]?
        let pairs = files.compactMap { file -> (String, Bool)? in
            guard !listed.contains(file.path) else { return (file.path, file.isReadWrite) }
            guard file.path.hasPrefix("/"), !file.path.hasSuffix(" (deleted)"),
                !otherDirectories.contains(where: file.path.hasPrefix),
                let key = DiskFile(file.link, use: .read)?.key
            else { return nil }
            byKey =
                byKey
                ?? Dictionary(
                    listed.sorted().compactMap { DiskFile($0, use: .read) }.map { ($0.key, $0.name) }
                ) { $1 }
            return (byKey?[key] ?? file.path, file.isReadWrite)
        }
        return Dictionary(pairs) { $0 || $1 }
    }

    /// The disks that the emulator writes, where libvirt names `listed`; nil if its files do not show that.
    func written(listed: Set<String>) -> Set<String>? {
        isComplete || !replaced.isEmpty
            ? listed.subtracting(replaced.keys).union(replaced.values.joined()) : nil
    }

    /// Why a migration would, or could, put the guest on an old disk; nil if it would not.
    var migrationObstacle: MigrationObstacle? {
        if let (disk, images) = replaced.min(by: { $0.key < $1.key }) {
            return .unlistedDisk(disk: disk, images: images)
        }
        return overlays.min(by: <).map {
            .unlistedOverlay(disk: $0, overlay: $1)
        }
    }
}

extension DomainDisk {
    /// The disk's layers, and those of a block job's target.
    fileprivate var images: [DomainDisk] { layers + (tree["mirror"].map { DomainDisk($0).layers } ?? []) }
}

extension Emulator {
    /// The name of a written disk whose path no longer leads to the file that the emulator has open.
    ///
    /// `state` is libvirt's description of the running domain. The call may block.
    func replacedDisk(state: String, _ connection: LibvirtConnection) -> String? {
        guard let domain = try? DomainXML(state), let pid = process(of: domain.name)?.pid else { return nil }
        let written = StartChecks(domain: domain, connection: connection).placed.written
        let (files, paths) = (OpenFile.all(of: pid), Set(written.map { Directory.resolved($0.path) }))
        // Leave other files that are only read alone, because the server of an ISO may hang.
        let open = files.filter { $0.isReadWrite || paths.contains($0.path) }.compactMap {
            DiskFile($0.link, use: .read)?.key
        }
        let replaced = written.first { _, _, path in
            guard let status = DiskImages.freshStatus(of: path), [.regular, .block].contains(status.kind)
            else {
                return false
            }
            return !open.contains(DiskFile.Key(status))
        }
        // An emulator that is ending, or is changing its disks, proves nothing.
        guard let replaced, !files.isEmpty, (try? connection.text(of: domain.uuid, .state)) == state,
            Set(OpenFile.all(of: pid)) == Set(files),
            openDisks(state: domain, connection)?.replaced[replaced.name] == nil
        else { return nil }
        return replaced.name
    }

    /// Compares the running domain that `state` describes with its emulator; nil if that is not found.
    ///
    /// It may block.
    func openDisks(state domain: DomainXML?, _ connection: LibvirtConnection) -> OpenDisks? {
        guard let runDirectory, let domain, let pid = process(of: domain.name)?.pid
        else {
            return nil
        }
        let checks = StartChecks(domain: domain, connection: connection)
        return OpenDisks(domain, files: OpenFile.all(of: pid)) {
            try? checks.path(of: $0)
        } status: {
            let bytes = try? SmallFile.read("\(runDirectory)/\(domain.name).xml", limit: 1 << 20)
            return String(decoding: bytes ?? [], as: UTF8.self)
        }
    }
}
