import LinuxPlatform
package import ManagerAPI
package import PoolModel
import Synchronization

/// Live migration, from libvirtd to libvirtd.
///
/// With libvirt alone, both copies can run if the reply to its second-last step is lost. The destination's
/// copy therefore always arrives paused. Only `resume` starts it, after the source's manager has confirmed
/// that its copy is gone.
extension LibvirtDriver {
    /// Expects a domain, which libvirt creates when the source sends it.
    package func prepareIncoming(_ order: GuestSpec) throws(HypervisorError) {
        let definition = try definition(of: order)
        if let run = runs[definition.uuid] {
            guard run.step == .incoming, run.record.orderID == order.orderID else {
                throw .stillRuns(name: order.name, detail: run.guest.detail)
            }
            return
        }
        try throwFailure(of: order, uuid: definition.uuid)
        try awaitVolumes(of: definition, order)
        let now = clock.now()
        let record = DomainRecord(
            order,
            uuid: definition.uuid,
            boot: settings.boot,
            now: now,
            phase: .incoming
        )
        let run = DomainRun(record, .incoming, now: now)
        run.address = address.migrationURI
        _ = monitor.consumeEnding(definition.uuid)
        files.remove(definition.uuid)
        try files.write(record)
        runs[definition.uuid] = run
    }

    /// Throws `preparing` until this host's logical volumes of an incoming VM are current, and its
    /// paths are known to lead to its disks.
    private func awaitVolumes(of definition: DomainXML, _ order: GuestSpec) throws(HypervisorError) {
        let uuid = definition.uuid
        guard definition.disks.contains(where: { $0.path != nil || $0.volume != nil }) else { return }
        if case .done(order.orderID, let result) = activations.states.withLock({ $0[uuid] }) {
            activations.states.withLock { $0[uuid] = nil }
            return try result.get()
        }
        if let connection = monitor.connection, !activations.isBusy(uuid) {
            activations.states.withLock { $0[uuid] = .busy }
            queue.add { [activations, inspector, changed] in
                let result = Result { () throws(HypervisorError) in
                    let checks = StartChecks(domain: definition, connection: connection)
                    try checks.activateDisks(of: order.name)
                    let (placed, knowledge) = (checks.placed, inspector.knowledge(connection))
                    guard
                        let mismatch = placed.mismatch(knowledge) ?? inspector.storage.copy(placed, knowledge)
                    else { return }
                    throw .failed(name: order.name, reason: "this host \(mismatch)")
                }
                activations.states.withLock { $0[uuid] = .done(orderID: order.orderID, result) }
                changed()
            }
        }
        throw .preparing(name: order.name, reason: "its disks are being checked")
    }

    /// Asks libvirt to migrate the domain; returns at once.
    package func migrateOut(_ name: String, to address: String) throws(HypervisorError) {
        guard let run = run(name), run.step == .running, !run.wasStopped else {
            throw .failed(name: name, reason: "it does not run here, so it cannot be migrated")
        }
        guard let connection = monitor.connection else {
            throw .failed(name: name, reason: "libvirt does not answer, so it cannot be migrated now")
        }
        let now = clock.now()
        var record = run.record
        record.sentAt = now
        // Persist this, so that a restarted manager knows that the pool ordered the migration. Otherwise it
        // would hold the VM. Ignore errors: a host with a dead system disk must be emptied too.
        try? files.write(record)
        run.record = record
        run.step = .migratingOut
        run.destination = address
        run.isAwaited = true
        run.changedAt = now
        let (answers, monitor, uuid, orderID) = (answers, monitor, record.uuid, record.orderID)
        let work = Housekeeping(uuid: uuid, connection: connection, directories: self.address.directories)
        let (recorded, media, emulator) = (snapshot?.stored[uuid]?.history, media, emulator)
        queue.add {
            var failure: LibvirtError?
            // Make the media optional, because the destination may lack one.
            let lenient = (try? XMLTree(parsing: connection.text(of: uuid, .live))).flatMap { live in
                live.optionalMedia.isEmpty
                    ? nil : live.withOptionalMedia(recorded: media.recorded(uuid) ?? live).document
            }
            do throws(LibvirtError) {
                let state = try connection.text(of: uuid, .state)
                let open = emulator.openDisks(state: try? DomainXML(state), connection)
                if let reason = open?.migrationObstacle { throw LibvirtError(.refused, reason.description) }
                if let disk = emulator.replacedDisk(state: state, connection) {
                    throw LibvirtError(.refused, "the destination \(HostObstacle.replacedImage(disk: disk))")
                }
                // Remove the snapshots' metadata, or libvirt does not migrate. The next home gets it from the
                // record.
                let history = try connection.history(of: uuid)
                if let recorded, !history.snapshots.isEmpty {
                    guard history == recorded else {
                        throw LibvirtError(.refused, "its snapshots have just changed")
                    }
                    try work.save()
                    try connection.forgetSnapshots(of: uuid)
                }
                try connection.migrate(uuid, to: address, as: lenient)
            } catch {
                failure = error
            }
            answers.put(Answers.Letter(uuid: uuid, orderID: orderID, answer: .migratedOut(failure)))
            monitor.refresh()
        }
    }

    func migratedOut(_ run: DomainRun, _ failure: LibvirtError?) {
        guard let failure else {
            run.hasMigratedOut = true
            return
        }
        // A lost reply is also an error, so only the next list shows whether the domain is still here.
        run.migrationFailure = failure.description
    }

    /// Handles a failed migration: the domain continues here, and the destination's copy never runs.
    func stay(_ run: DomainRun, _ domain: LibvirtDomain) {
        guard let reason = run.migrationFailure else { return }
        run.migrationFailure = nil
        run.step = .running
        run.record.sentAt = nil
        // If the write fails, the file marks the domain as sent by the pool for an hour.
        try? files.write(run.record)
        lostMigrations.append(FailedMigration(uuid: run.record.uuid, text: reason))
        // libvirt resumes the domain itself, unless libvirt was interrupted too.
        if domain.state == .paused, domain.pause != .diskError { run.isStranded = true }
    }

    /// Resumes a domain that an interrupted migration left paused.
    ///
    /// It retries until the domain runs. The destination's copy may hold the disk locks until the master has
    /// it killed.
    func wake(_ run: DomainRun, _ now: MonotonicInstant) {
        guard run.isStranded, !run.wasStopped else { return }
        guard run.isPaused else {
            run.isStranded = false
            return
        }
        guard now - run.pressedAt > .seconds(1), let connection = monitor.connection else { return }
        run.pressedAt = now
        let (monitor, uuid) = (monitor, run.record.uuid)
        queue.add {
            try? connection.resume(uuid)
            monitor.refresh()
        }
    }

    /// Frees an emulator that is still held by a failed or aborted migration.
    ///
    /// QEMU 10.0 was seen to stay paused with a silent monitor, until its sockets were closed.
    func freeFromMigration(_ run: DomainRun, _ now: MonotonicInstant) {
        guard run.step == .migratingOut || run.isStranded || run.migrationByHand == .paused else {
            (run.abortedAt, run.destination) = (nil, nil)
            return
        }
        if run.isStranded { run.abortedAt = run.abortedAt ?? now }
        guard let abortedAt = run.abortedAt, now - max(abortedAt, run.cutAt) > LibvirtDriver.abortLimit,
            let process = run.record.process, process.isRunning
        else { return }
        run.cutAt = now
        let (name, chores) = (run.record.name, chores)
        let sockets = MigrationSockets(
            pid: process.pid,
            destination: run.destination,
            diskServers: liveDomains[run.record.uuid]?.state?.diskServers ?? [],
            hasNetworkDisk: run.record.routes.usesSockets
        )
        // Use a new thread: the queues can be full of calls that wait for this emulator.
        _ = try? PlatformThread.start(name: "hf-sockets") {
            for peer in sockets.close() {
                chores.report(
                    .warning(
                        "the migration of '\(name)' did not end, so its connection to \(peer) was closed"
                    )
                )
            }
        }
    }

    /// The migrations that failed since the last call.
    package func failedMigrations() -> [FailedMigration] {
        defer { lostMigrations = [] }
        return lostMigrations
    }

    /// Resumes an incoming domain.
    package func resume(_ name: String, permit: () throws(StartRefusal) -> MonotonicInstant)
        throws(HypervisorError)
    {
        processAnswers()
        guard let run = run(name), run.step == .incoming || run.step == .released, !run.wasStopped else {
            throw .failed(name: name, reason: "it has not arrived")
        }
        guard run.step == .incoming else {
            throw .preparing(name: name, reason: "libvirt does not say whether it runs; it counts as running")
        }
        if !run.isMade {
            // The source has confirmed the transfer. So a later list without the domain shows its end.
            run.isMade = true
            run.changedAt = clock.now()
            run.hasEndedUnwatched = true
        }
        guard hasArrived(run) else {
            throw .preparing(name: name, reason: "libvirt has not finished its transfer")
        }
        do throws(HypervisorError) { try enclose(run) } catch {
            try kill(name)
            throw error
        }
        try release(run, permit)
    }

    /// Whether the transfer is complete; polls briefly, because the source's confirmation may arrive first.
    private func hasArrived(_ run: DomainRun) -> Bool {
        let deadline = clock.now() + LibvirtDriver.releaseLimit
        while true {
            if let domain = monitor.snapshot?.domain(run.record.uuid), !domain.isIncoming {
                run.record.name = domain.name
                return true
            }
            guard clock.now() < deadline else { return false }
            monitor.refresh()
            clock.sleep(until: clock.now() + .milliseconds(50))
        }
    }
}
