import LinuxPlatform
import ManagerAPI
import PoolModel

/// A domain stays listed until its writes are over ([WRITE-1]).
extension LibvirtDriver {
    /// Whether a write of a domain that is gone can still reach its disk.
    func mayStillWrite(_ run: DomainRun, _ now: MonotonicInstant) -> Bool {
        // A migration completes all writes first, and a guest that never ran here has issued none.
        let how = monitor.ending(of: run.record.uuid)
        if run.hasMigratedOut || how == .migrated || run.isNeverResumed || run.step == .incoming {
            return false
        }
        if run.proof == nil {
            var routes = run.record.routes
            // Ignore io_uring here: an emulator that exits by itself waits for its requests.
            if how == .shutDown || how == .saved { routes.usesIOUring = false }
            run.proof = WriteProof(routes)
        }
        record(run.proof?.risk(waitingUntil: now + .milliseconds(100)), of: run, now)
        return run.lateWrites != nil
    }

    /// Notices an emulator that has ended but for a thread, whether or not libvirt still lists it.
    func watchDying(_ run: DomainRun, _ now: MonotonicInstant) {
        guard run.lateWrites != nil || now - run.lookedAt >= .seconds(2) else { return }
        run.lookedAt = now
        record(run.record.process?.isDying == true ? .thread : nil, of: run, now)
    }

    private func record(_ risk: LateWriteRisk?, of run: DomainRun, _ now: MonotonicInstant) {
        let since = run.lateWrites?.since ?? now
        run.lateWrites = risk.map { ($0, since) }
        // Every emulator shows such a risk briefly while it exits, so report only a risk that lasts.
        run.showsLateWrites = risk != nil && now - since >= .seconds(1)
    }

    /// Records where a running domain writes.
    func recordRoutes(of run: DomainRun, _ domain: DomainXML, isNew: Bool) {
        // Look again while paths may be missing: a volume's path becomes known later than the definition.
        guard isNew || run.record.routes.usesSockets || run.record.routes.paths.isEmpty else { return }
        let former = run.record.routes
        run.record.routes.update(domain, volumes: volumes)
        if run.record.routes != former, !run.isUnmanaged { try? files.write(run.record) }
    }
}

extension WriteRoutes {
    /// Takes the present disks of a domain; the emulator completes its writes to a disk that it gives up.
    mutating func update(_ domain: DomainXML, volumes: [String: VolumePlace]) {
        let disks = domain.disks.filter(\.isWritable)
        let places = disks.compactMap { disk in
            disk.path ?? disk.volume.flatMap { volumes["\(VolumePlace.prefix)\($0.pool)/\($0.name)"]?.target }
        }
        paths = Set(places.filter { $0.hasPrefix("/") })
        if domain.hasNetworkDisk {
            avoidsHostPorts =
                (avoidsHostPorts || !usesSockets) && disks.allSatisfy { $0.path != nil || $0.avoidsHostPorts }
            usesSockets = true
        }
        usesIOUring = disks.contains { $0.tree["driver"]?.attributes["io"] == "io_uring" }
    }
}

extension DomainDisk {
    /// Whether the disk's servers are known not to use a `WriteRoutes.isHostPort`.
    ///
    /// GlusterFS has its bricks in the range of the migrations, and a volume's protocol is not known here.
    fileprivate var avoidsHostPorts: Bool {
        guard let source = tree["source"], ["nbd", "iscsi", "rbd"].contains(source.attributes["protocol"])
        else {
            return false
        }
        return !source.all("host").compactMap { $0.attributes["port"].flatMap { UInt16($0) } }.contains(
            where: WriteRoutes.isHostPort
        )
    }
}
