import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess

/// The stages of a `DiskMove` on the VM's host.
///
/// Every call may block.
/// QEMU copies the disks of a running VM, and `qemu-img` those of one that is off.
struct DiskCopier {
    let move: DiskMove
    let connection: LibvirtConnection

    private var isLive: Bool { move.order != nil }

    /// The domain as it is now.
    private func domain() throws -> DomainXML {
        guard try (connection.domain(move.uuid) != nil) == isLive else {
            throw DiskMoveError(isLive ? "the VM has stopped" : "the VM has started")
        }
        return try DomainXML(connection.text(of: move.uuid, isLive ? .state : .stored))
    }

    /// Nil for a network disk.
    private func image(of disk: DomainDisk) throws -> ImageLayer? {
        let place = try disk.path ?? disk.volume.map { try connection.path(ofVolume: $0.name, in: $0.pool) }
        guard let place, place.hasPrefix("/") else { return nil }
        return ImageLayer(path: place, isQCOW2: disk.format == "qcow2")
    }

    /// The disk that a copy is made of.
    private func source(of copy: DiskMove.Copy, in domain: DomainXML) throws -> DomainDisk {
        guard let disk = domain.disks.first(where: { $0.target == copy.device && $0.name == copy.from }),
            try modified(disk) == copy.modified
        else { throw DiskMoveError("somebody has changed the disk \(copy.device) meanwhile") }
        return disk
    }

    private func modified(_ disk: DomainDisk) throws -> Int64? {
        isLive ? nil : try image(of: disk).flatMap { DiskImages.freshStatus(of: $0.path)?.modified }
    }

    /// Throws if there are snapshots, checkpoints or saved memory, which would bring the old disks back.
    private func requireNoHistory() throws {
        guard try connection.history(of: move.uuid) == DomainHistory() else {
            throw DiskMoveError(
                "the VM has snapshots or checkpoints, which a copy would lose; delete them first"
            )
        }
        guard try !connection.savedUUIDs().contains(move.uuid) else {
            throw DiskMoveError("the VM's memory is saved to a file; resume it first with 'virsh start'")
        }
    }

    // MARK: Planning

    func plan(_ knowledge: () -> DiskKnowledge) throws -> [DiskMove.Copy] {
        let (directory, domain) = (try TargetDirectory(move.request, connection), try domain())
        try directory?.requireShared(with: move.witnesses)
        try requireNoHistory()
        if !isLive { try requireCurrentDisks(of: domain, knowledge()) }
        let disks = try domain.disksToMove(move.request.devices).filter { disk in
            try !move.settledDisks.contains(disk.name ?? "")
                && image(of: disk)?.chain().allSatisfy {
                    DiskImages.directory(of: $0.path) == directory?.path
                }
                    != true
        }
        guard !disks.isEmpty else {
            throw DiskMoveError("the VM's disks are in \(directory?.path ?? "such a mirror") already")
        }
        try requireStored(disks)
        let sizes = try disks.map { try neededBytes(for: $0, isWhole: directory == nil) }
        try directory?.requireRoom(bytes: sizes.reduce(0, +))
        return try disks.enumerated().map { index, disk in
            let path =
                directory?.file(for: disk, of: domain.name) ?? DRBD.path(drawn: Int(move.request.id) + index)
            guard !SmallFile.exists(path) else { throw DiskMoveError("\(path) exists already") }
            var copy = DiskMove.Copy(device: disk.target, from: disk.name ?? "", to: path)
            (copy.modified, copy.bytes) = (try modified(disk), directory == nil ? sizes[index] : nil)
            return copy
        }
    }

    /// Checks the disks as a start would; once copied, a wrong disk would pass all those checks.
    private func requireCurrentDisks(of domain: DomainXML, _ knowledge: DiskKnowledge) throws {
        let checks = StartChecks(domain: domain, connection: connection)
        try checks.activateDisks(of: domain.name)
        if let wrong = checks.wrongDisk(knowledge) { throw DiskMoveError("the host \(wrong)") }
        if let hold = checks.placed.leftDisk(knowledge) ?? checks.hold(knowledge) {
            throw DiskMoveError("the VM is blocked: \(hold)")
        }
    }

    /// Throws unless the stored definition has these disks with the same source and target.
    ///
    /// libvirt stores the switch of a disk only then.
    private func requireStored(_ disks: [DomainDisk]) throws {
        let stored = try DomainXML(connection.text(of: move.uuid, .stored)).disks
        for disk in disks
        where stored.contains(where: { ($0.target == disk.target) != ($0.name == disk.name) }) {
            throw DiskMoveError(
                "the disk \(disk.target) was edited for the next boot; stop and start the VM first"
            )
        }
    }

    private func neededBytes(for disk: DomainDisk, isWhole: Bool) throws -> Int {
        let image = try image(of: disk)
        if isLive {
            return try (isWhole ? nil : try? image?.bytesOfCopy())
                ?? connection.capacity(of: disk.target, in: move.uuid)
        }
        // Copy only plain chains: they come from the headers, and qemu-img has none of libvirt's secrets.
        guard let image, disk.hasChain(image.chain()) else {
            throw DiskMoveError("the disk \(disk.target) can be moved only while the VM runs; start it first")
        }
        return try image.bytesOfCopy(isWhole: isWhole)
    }

    // MARK: Copying

    /// Returns when the copies are complete.
    ///
    /// `goesOn` takes the percentage.
    func copy(goesOn: (Int) -> Bool) throws {
        let domain = try domain()
        for (index, copy) in move.copies.enumerated() {
            let (disk, limit) = (try source(of: copy, in: domain), move.request.bandwidthMiB)
            if !isLive, copy.isMirror {
                try image(of: disk)?.copy(to: copy.to, isDevice: true, bandwidthMiB: limit) {
                    goesOn((index * 100 + $0) / move.copies.count)
                }
            } else if !isLive {
                // Never rewrite a finished copy: a former manager may have told the master it is complete.
                guard !SmallFile.exists(copy.to) else { continue }
                try image(of: disk)?.copy(to: copy.draft, bandwidthMiB: limit) {
                    goesOn((index * 100 + $0) / move.copies.count)
                }
                try WholeFile.rename(copy.draft, to: copy.to)
            } else if !disk.isCopied(to: copy.to) {
                // libvirt would follow a link.
                if Directory.target(ofLink: copy.to) != nil && !copy.isMirror
                    || Descriptor.isUntrusted(copy.to)
                {
                    throw DiskMoveError("somebody has put a link at \(copy.to); check who can write there")
                }
                let target = DomainDisk(copy, format: disk.format)
                try connection.beginCopy(of: copy.device, to: target.tree, bandwidthMiB: limit, in: move.uuid)
            }
        }
        while isLive, try !areJobsReady(move.copies) {
            let jobs = try move.copies.map { try connection.progress(ofJob: $0.device, in: move.uuid) }
            guard goesOn(jobs.map(\.done).reduce(0, +) * 100 / max(1, jobs.map(\.total).reduce(0, +))) else {
                return
            }
            BootClock().sleep(until: BootClock().now() + .milliseconds(500))
        }
        // Sync the copies now, which also keeps the pause at the switch short.
        try sync()
    }

    private func areJobsReady(_ copies: [DiskMove.Copy]) throws -> Bool {
        let domain = try domain()
        return try copies.map { copy in
            let disk = try source(of: copy, in: domain)
            guard disk.isCopied(to: copy.to) else {
                throw DiskMoveError(
                    "the copy to \(copy.to) has broken off; check that storage and its free space"
                )
            }
            return disk.tree["mirror"]?.attributes["ready"]
        }.allSatisfy { $0 == "yes" }
    }

    private func sync() throws {
        for copy in move.copies {
            // The VM must not get a link as its disk.
            try Descriptor.open(copy.to, copy.isMirror ? .read : [.read, .noFollow, .regular]).sync(
                path: copy.to
            )
            try WholeFile.sync(DiskImages.directory(of: copy.to))
        }
    }

    // MARK: Switching and finishing

    /// Leaves the guest paused, so that each old disk has the same data as its copy.
    func switchOver() throws {
        let domain = try domain()
        let copies = move.copies.filter { copy in !domain.disks.contains { $0.name == copy.to } }
        guard !copies.isEmpty else { return }
        try requireNoHistory()
        try requireStored(copies.map { try source(of: $0, in: domain) })
        guard isLive else {
            try sync()
            return try connection.define(domain.withDisks(copies).document)
        }
        guard try areJobsReady(copies) else { throw DiskMoveError("the copies are not complete") }
        if move.resumesGuest { try connection.suspend(move.uuid) }
        try sync()
        for copy in copies {
            guard try connection.isSuspended(move.uuid) else {
                throw DiskMoveError("the guest could not be kept paused while it switched disks")
            }
            try connection.endJob(of: copy.device, in: move.uuid, pivots: true)
        }
    }

    /// Aborts the jobs of this move, and returns the copies that the domain has as its disks.
    func endJobs() throws -> [DiskMove.Copy] {
        guard try connection.allUUIDs().contains(move.uuid) else { return [] }
        func disks() throws -> [DomainDisk] { try DomainXML(connection.text(of: move.uuid, .state)).disks }
        for disk in try disks() where move.copies.contains(where: { disk.isCopied(to: $0.to) }) {
            try connection.endJob(of: disk.target, in: move.uuid, pivots: false)
        }
        let paths = try disks().flatMap(\.chain)
        return move.copies.filter { paths.contains($0.to) }
    }

    private func owesResume() throws -> Bool {
        try move.resumesGuest && connection.allUUIDs().contains(move.uuid)
            && connection.isSuspended(move.uuid)
    }

    /// Returns the copies that the domain has as its disks.
    func finish() throws -> [DiskMove.Copy] {
        guard !move.copies.isEmpty else { return [] }
        let used = try endJobs()
        if try owesResume() {
            try connection.resume(move.uuid)
        }
        for copy in move.copies where !move.keepsCopies && !used.contains(copy) && !copy.isMirror {
            try [copy.draft, copy.to].forEach(SmallFile.remove)
        }
        if let directory = try? TargetDirectory(move.request, connection) {
            move.witnesses.forEach(directory.removeTestFile)
        }
        // The lookup makes libvirt list the new files.
        if case .pool(let pool) = move.request.target, let name = used.first?.to.split(separator: "/").last {
            _ = try? connection.path(ofVolume: String(name), in: pool)
        }
        return used
    }
}

extension DiskMove.Copy {
    /// The name of the file until `qemu-img` has completed it.
    fileprivate var draft: String { to + ".part" }
}
