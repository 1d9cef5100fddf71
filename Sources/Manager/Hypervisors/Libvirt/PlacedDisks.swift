import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess

/// The fixed disks of a definition that are files or devices of this host.
///
/// Every call may block on storage. None calls libvirt.
struct PlacedDisks {
    let uuid: String
    let all: [(disk: DomainDisk, name: String, path: String)]
    private let place: (DomainDisk) -> String?
    /// The names of all written disks, including network disks.
    private let writtenNames: Set<String>
    private let sharedData: [String]

    init(_ domain: DomainXML, place: @escaping (DomainDisk) -> String?) {
        uuid = domain.uuid
        self.place = place
        sharedData = domain.sharedData
        writtenNames = Set(domain.disks.filter { $0.use != .read }.compactMap(\.name))
        all = domain.disks.filter { !$0.isRemovable }.compactMap { disk in
            place(disk).map { (disk, disk.name ?? $0, $0) }
        }
    }

    /// Takes the paths of volumes from earlier inspections.
    init(_ domain: DomainXML, volumes: [String: VolumePlace]) {
        self.init(domain) { disk in
            disk.path
                ?? disk.identity.flatMap { volumes[$0]?.target }.flatMap { $0.hasPrefix("/") ? $0 : nil }
        }
    }

    var written: [(disk: DomainDisk, name: String, path: String)] { all.filter { $0.disk.use != .read } }

    var files: [DiskFile] { all.flatMap { $0.disk.files(at: $0.path) } }

    /// The files of `vm` itself, whatever its paths lead to on this host.
    func files(of vm: TrackedVM) -> [DiskFile] {
        all.flatMap { disk, name, path -> [DiskFile] in
            guard let recorded = vm.homes?.files[name] else { return disk.files(at: path) }
            if case .named(let id) = recorded.device, DiskFile.home(of: path)?.device != recorded.device {
                return [DiskFile(name: name, key: .device(id: id), use: disk.use)]
            }
            // The disk is a local file of another host.
            let isElsewhere =
                recorded.localDevice != nil
                && DiskFile.home(of: path).map { recorded.admits($0, isHome: vm.isHome) } == false
            return isElsewhere ? [] : disk.files(at: path)
        }
    }

    /// As in `Inspection.localDisks`.
    var local: [String: DiskHomes.File] { found.filter { $1.localDevice != nil || $1.deviceID != nil } }

    /// The files that this VM writes, and all of its devices, by their names in `GuestNeeds.disks`.
    var homes: [String: DiskHomes.File] {
        let names = Set(written.map(\.name) + sharedData)
        return found.filter { names.contains($0.key) || $0.value.device != nil }
    }

    private var found: [String: DiskHomes.File] {
        let data = sharedData.reduce(into: [String: DiskHomes.File]()) { $0[$1] = DiskFile.home(of: $1) }
        return all.reduce(into: data) { found, placed in
            for base in placed.disk.chain.dropFirst() { found[base] = DiskFile.home(of: base) }
            found[placed.name] = DiskFile.home(of: placed.path)
        }
    }

    /// Says which path does not lead to the disk of the VM's last run.
    ///
    /// `--force` confirms a file, but no device: the operator may only mean to end a hold, and the device may
    /// belong to anybody.
    func mismatch(_ knowledge: DiskKnowledge, isForced: Bool = false) -> HostObstacle? {
        guard let vm = knowledge.vms[uuid], let homes = vm.homes else { return nil }
        for (disk, name, path) in all where disk.use != .read && !vm.isHome && !isForced {
            guard let type = DiskImages.untriedType(of: path) else { continue }
            return .untriedFileSystem(disk: name, type: type)
        }
        let mustBeShared = !vm.isHome && !isForced
        if mustBeShared, let name = vm.localDevices.first { return .localDevice(disk: name) }
        for (name, found) in found.sorted(by: { $0.key < $1.key }) {
            guard let recorded = homes.files[name] else { continue }
            if recorded.admits(found, isHome: vm.isHome) {
                if mustBeShared, recorded.isCopied(to: found) { return .copiedDevice(disk: name) }
                continue
            }
            guard recorded.device == nil, found.device == nil else {
                return .otherDevice(disk: name, found: found.words, recorded: recorded.words)
            }
            if isForced { continue }
            let kind =
                name.hasPrefix("/") && (try? FileStatus.of(name))?.kind == .directory ? "directory" : "file"
            return .otherFile(disk: name, kind: kind)
        }
        return nil
    }

    /// Says which file lies behind a link that others could have made.
    ///
    /// libvirt would follow that link as root, and this host cannot read the image's header.
    func untrustedPath(or others: [String]) -> HostObstacle? {
        (all.flatMap { $0.disk.images(at: $0.path) }.map(\.path) + others).first(
            where: Descriptor.isUntrusted
        ).map { .untrustedPath(path: $0) }
    }

    /// Whether the file at `path` is one of the disks with these names, whatever leads to it.
    func isDisk(_ path: String, among names: Set<String>) -> Bool {
        guard !names.contains(path) else { return true }
        guard let own = DiskFile(path, use: .read) else { return false }
        let paths = names.sorted().compactMap { place(DomainDisk(named: $0)) }
        // Limit the time, because another guest's file server may be dead.
        return BoundedCall.within(.seconds(2)) {
            paths.contains { DiskFile($0, use: .read).map(own.isSame) == true }
        } == true
    }

    /// Whether the paths are proved to lead to the VM's disks.
    func testFailover(_ knowledge: DiskKnowledge) -> TestFailoverOutcome {
        if let mismatch = mismatch(knowledge) { return TestFailoverOutcome(.failed, mismatch.description) }
        var outcome = TestFailoverOutcome(.proved, "has its disks")
        let vm = knowledge.vms[uuid]
        for name in found.filter({ $0.value.device != nil }).keys.sorted() {
            switch vm?.homes?.files[name]?.device {
            case .named: break
            case nil where vm?.isDesiredOn == true:
                return TestFailoverOutcome(.notTried, "does not know yet which device the VM has at \(name)")
            case nil, .anonymous: outcome.untried.append("the identity of \(name)")
            }
        }
        return outcome
    }

    /// The hold for a disk that the VM has left, under whatever name the definition has it ([OWN-5]).
    func leftDisk(_ knowledge: DiskKnowledge) -> Hold? {
        guard let trail = knowledge.vms[uuid]?.trail else { return nil }
        let keys = Set(files.filter { $0.use != .read }.map(\.key))
        let holds = trail.holds { name in
            guard !writtenNames.contains(name) else { return true }
            guard let path = place(DomainDisk(named: name)), let file = DiskFile(path, use: .write) else {
                return false
            }
            return keys.contains(file.key)
        }
        return holds.first
    }

    /// The hold for an overlay that lies beside a written disk.
    func overlay(_ knowledge: DiskKnowledge) -> Hold? {
        let vm = knowledge.vms[uuid]
        // The guest has run on its disks after this time, so a file from before has no newer data.
        let floor = max(vm?.runningSince ?? .min, vm?.trail?.forgottenAt.map { $0 + 1 } ?? .min)
        for (disk, name, path) in all where disk.isWritable {
            let found = DiskImages.overlays(
                of: path,
                among: knowledge.overlays?.candidates ?? DiskImages.neighbours
            )
            let overlay = found.first { other, status in
                let isOld = status.kind == .regular && status.modifiedSeconds < floor
                // Ignore the disks of other guests, which can write any header into a raw disk.
                return !isOld && !knowledge.register.isRaw(other)
                    && !isDisk(other, among: knowledge.explainedDisks(for: uuid, like: status))
            }
            if let overlay { return .newerImage(disk: name, candidates: [overlay.path], sign: .overlay) }
        }
        return nil
    }
}

extension DomainDisk {
    /// The file, device or volume with this name in `GuestNeeds.disks`; a network disk gets no source.
    fileprivate init(named name: String) {
        var tree = XMLTree("disk")
        if name.hasPrefix("/") { tree["source"] = XMLTree("source", ["file": name]) }
        if name.hasPrefix(VolumePlace.prefix) {
            let parts = name.dropFirst(VolumePlace.prefix.count).split(separator: "/", maxSplits: 1)
            tree["source"] = XMLTree(
                "source",
                Dictionary(uniqueKeysWithValues: zip(["pool", "volume"], parts.map(String.init)))
            )
        }
        self.init(tree)
    }
}

extension DiskHomes.File {
    fileprivate var words: String {
        switch device {
        case .named(let id): id
        case .anonymous: "a device without a WWID"
        case nil: "a file"
        }
    }
}
