import LinuxPlatform
package import ManagerAPI
package import PoolModel

/// Stopping, and following what libvirt says.
extension LibvirtDriver {
    /// Presses the power button, repeatedly, and ends the domain after `grace`.
    package func stop(_ name: String, grace: TimeSpan) throws(HypervisorError) {
        guard let run = run(name), !run.wasStopped else { return }
        let now = clock.now()
        run.wasStopped = true
        run.killAt = now + grace
        if run.step == .parked { run.step = .leaving }
        press(run, now)
    }

    package func withdrawStart(_ uuid: String) {
        guard let run = runs[uuid], run.step == .parked else { return }
        run.step = .leaving
        press(run, clock.now())
    }

    /// Ends the emulator's process, and the domain.
    package func kill(_ name: String) throws(HypervisorError) {
        guard let run = run(name) else {
            // A domain that somebody else migrates here has no run until it has arrived.
            guard let domain = monitor.snapshot?.domain(name), domain.isIncoming else { return }
            return Emulator.kill(emulator.pid(of: domain.name).flatMap { Emulator.process($0, uuid: name) })
        }
        // It was listed while it started up. It has written nothing, so no closed socket holds its end up.
        if run.isUnmanaged, !run.wasSeenRunning, monitor.snapshot?.domain(run.record.uuid)?.isIncoming == true
        {
            run.isNeverResumed = true
        }
        run.wasStopped = true
        run.killAt = nil
        press(run, clock.now())
    }

    /// Asks libvirt to shut down or destroy the domain.
    private func press(_ run: DomainRun, _ now: MonotonicInstant) {
        guard run.step != .creating, !run.hasCreatedNothing else { return }
        run.pressedAt = now
        let isAsked = run.killAt != nil && !run.isCondemned
        if !isAsked { Emulator.kill(run.record.process) }
        guard let connection = monitor.connection else { return }
        let (monitor, uuid, killed) = (monitor, run.record.uuid, isAsked ? nil : run.record.process)
        queue.add {
            // Call libvirt only once the emulator is dead: while it waits, it lists and migrates no domain.
            let deadline = BootClock().now() + .seconds(1)
            while killed?.isRunning == true {
                guard BootClock().now() < deadline else { return }
                BootClock().sleep(until: BootClock().now() + .milliseconds(10))
            }
            // What fails is tried again, until the domain is gone.
            if isAsked { try? connection.shutDown(uuid) } else { try? connection.destroy(uuid) }
            monitor.refresh()
        }
    }

    /// Updates a domain's state from its timeouts and libvirt's newest list.
    func reconcile(_ run: DomainRun, _ snapshot: LibvirtSnapshot?, _ now: MonotonicInstant) {
        if let killAt = run.killAt, now >= killAt {
            run.killAt = nil
            run.pressedAt = .distantPast
        }
        breakStuckStart(run, now)
        freeFromMigration(run, now)
        if let snapshot { recordSeen(run, snapshot) }
        guard let snapshot, snapshot.begun > run.changedAt, !run.isAwaited else { return }
        let domain = snapshot.domain(run.record.uuid)
        applyListing(domain, for: run, now)
        if let domain, run.step == .running { findNewEmulator(of: run, domain) }
        if run.step == .incoming, let domain {
            run.isMade = true
            // The domain was resumed manually or by an earlier run of the manager.
            if domain.state == .running { try? confirm(run) }
        }
        if run.step == .migratingOut, let domain { stay(run, domain) }
        wake(run, now)
        if run.step == .released, let domain {
            if domain.state == .paused {
                run.step = .failing(.failed(name: run.record.name, reason: "libvirt did not resume it"))
            } else {
                try? confirm(run)
            }
        }
        // A domain that this driver did not create is unmanaged; it is paused while it starts up.
        if run.isCondemned, !run.isMade, let domain, domain.state != .paused || run.hasCreatedNothing {
            return disown(run, domain, now)
        }
        let isOver = domain?.state == .crashed
        guard run.wasStopped || run.isCondemned || isOver else { return }
        if isOver { run.killAt = nil }
        if now - run.pressedAt > LibvirtDriver.pressInterval { press(run, now) }
    }

    private func recordSeen(_ run: DomainRun, _ snapshot: LibvirtSnapshot) {
        if snapshot.domain(run.record.uuid) != nil {
            // Count it as watched only if it was read; an unread domain may have changed its disks.
            if snapshot.texts[run.record.uuid] != nil { run.watchedAt = snapshot.confirmed }
            run.hasEndedUnwatched = nil
        } else if run.hasEndedUnwatched == nil, run.record.phase == .running {
            run.hasEndedUnwatched = snapshot.begun - (run.watchedAt ?? run.record.startedAt) > .seconds(3)
        }
    }

    private func applyListing(_ domain: LibvirtDomain?, for run: DomainRun, _ now: MonotonicInstant) {
        run.recordPause(of: domain)
        if domain?.pause == .diskError { run.diskErrorAt = now }
        // Keep the disk error for a moment, because a guest that was resumed too early pauses again at once.
        if !run.isPaused, now - run.diskErrorAt < .seconds(3) { run.pause = run.pause ?? .diskError }
        guard let domain else { return }
        run.record.name = domain.name
        run.hadDiskErrors = monitor.hadDiskErrors(domain.uuid)
        run.hasFailedIO = monitor.hasFailedIO(domain.uuid)
        run.record.memoryMiB = max(run.record.memoryMiB, domain.memoryMiB)
    }

    /// Finds the new emulator if somebody has restarted the domain, because a fence must stop that one too.
    private func findNewEmulator(of run: DomainRun, _ domain: LibvirtDomain) {
        // While libvirt is watched, a new start makes a new list, so one look for each list is enough.
        let list = freshSnapshot?.begun
        let isAlive = list != nil && run.livedAtList == list || run.record.process?.isRunning == true
        run.livedAtList = isAlive ? list : nil
        guard !isAlive || run.lateWrites != nil,
            let process = emulator.process(of: domain.name),
            process != run.record.process, process.isRunning
        else { return }
        _ = monitor.consumeEnding(domain.uuid)
        if run.isUnmanaged { run.record.process = process } else { try? enclose(run) }
    }

    func disown(_ run: DomainRun, _ domain: LibvirtDomain, _ now: MonotonicInstant) {
        if case .failing(let error) = run.step { failures[run.record.uuid] = (run.record.orderID, error) }
        files.remove(run.record.uuid)
        let process = emulator.process(of: domain.name)
        runs[run.record.uuid] = DomainRun(unmanaged: domain, process: process, now: now)
    }

    /// Nothing of the domain is left: libvirt does not list it, and its emulator has ended.
    func isGone(_ run: DomainRun, _ snapshot: LibvirtSnapshot?) -> Bool {
        if hasDiedInSilence(run, clock.now()) { return true }
        guard !run.isAwaited, let snapshot, snapshot.begun > run.changedAt else { return false }
        // An incoming guest may not have arrived yet.
        if run.step == .incoming, !run.isMade, !run.wasStopped { return false }
        return snapshot.domain(run.record.uuid) == nil && run.record.process?.isRunning != true
    }

    /// Whether libvirt has reported how the domain ended, or the wait has timed out.
    ///
    /// The event can arrive after a list without the domain. Without this wait, a manually migrated domain
    /// would look crashed and be started a second time.
    func isReportedOrLate(_ run: DomainRun, _ now: MonotonicInstant) -> Bool {
        guard !run.isNeverResumed else { return true }
        let since = run.goneSince ?? now
        run.goneSince = since
        guard now - since <= LibvirtDriver.endLimit else { return true }
        // Wait until the last firmware state is copied; the next host needs it.
        guard carrier.hasPassed(since) else { return false }
        guard let how = monitor.ending(of: run.record.uuid) else {
            return now - since > LibvirtDriver.wordLimit
        }
        // A tool may start the domain again at once, as virt-install does after the installer's reboot.
        return how != .destroyed && how != .shutDown || run.wasStopped || run.isUnmanaged
    }

    /// The end to report for a domain that is gone; nil if none is reported.
    func ending(of run: DomainRun, _ now: MonotonicInstant) -> GuestEnd? {
        let record = run.record
        // Without an event, which a stopped manager misses, look for a managed save.
        let how =
            monitor.consumeEnding(record.uuid)
            ?? (snapshot?.stored[record.uuid]?.hasManagedSave == true ? .saved : .unknown)
        let cause = cause(of: run, how, now)
        if [.destroyed, .saved, .shutDown].contains(cause), record.phase == .running, how != .migrated {
            chores.report(.stopped(uuid: record.uuid, isByOperator: cause != .shutDown))
        }
        guard !run.isUnmanaged else { return nil }
        if case .failing(let error) = run.step, !run.wasStopped {
            // Keep the error for the caller's next call of `start`.
            failures[record.uuid] = (record.orderID, error)
            return nil
        }
        guard run.step != .leaving || run.wasStopped else { return nil }
        let isTaken = how == .migrated && cause == .saved
        var end = GuestEnd(
            name: record.name,
            orderID: record.orderID,
            cause: cause,
            ran: now - record.startedAt,
            text: isTaken ? "was sent to another host by somebody, and may run there" : how.rawValue
        )
        if run.step == .incoming, run.wasStopped { end.text = "the migration was given up" }
        if run.hasEndedUnwatched == true { end.unwatched = now - (run.watchedAt ?? record.startedAt) }
        return end
    }

    private func isShuttingDown(_ now: MonotonicInstant) -> Bool {
        if now - shutdown.askedAt > .seconds(1) { shutdown = (SystemState.isStopping, clock.now()) }
        return shutdown.isUnderWay
    }

    private func cause(of run: DomainRun, _ how: DomainEnding.How, _ now: MonotonicInstant) -> GuestEnd.Cause
    {
        if run.hasMigratedOut { return .migratedOut }
        // Without an order it was 'virsh migrate', to a host that the pool may not even know.
        if how == .migrated {
            return run.record.isSent(now) && run.migrationFailure == nil ? .migratedOut : .saved
        }
        if run.wasStopped { return .stopped }
        // Report a crash so that the VM restarts: in a host shutdown, libvirt-guests stops every guest.
        if [.switchedOff, .shutDown, .saved, .destroyed].contains(how), isShuttingDown(now) {
            return .crashed
        }
        return switch how {
        case .shutDown: .shutDown
        case .saved: .saved
        case .destroyed, .switchedOff: .destroyed
        case .crashed, .migrated, .failed, .watchdog, .unknown: .crashed
        }
    }
}
