import LinuxPlatform
package import ManagerAPI
package import PoolModel

extension LibvirtDriver {
    /// Begins a start, or continues it.
    ///
    /// Throws `preparing` until the VM runs. The daemon is asked twice: before libvirt opens the VM's disks,
    /// and before the domain is resumed.
    package func start(_ order: GuestSpec, permit: () throws(StartRefusal) -> MonotonicInstant)
        throws(HypervisorError)
    {
        processAnswers()
        let definition = try definition(of: order)
        guard let run = runs[definition.uuid] else {
            try throwFailure(of: order, uuid: definition.uuid)
            try begin(order, definition, permit)
            throw .preparing(name: order.name, reason: "libvirt is creating its domain")
        }
        guard !run.isUnmanaged, run.record.orderID == order.orderID, !run.wasStopped else {
            throw .stillRuns(name: order.name, detail: run.guest.detail)
        }
        switch run.step {
        case .creating:
            throw .preparing(
                name: order.name,
                reason: run.progress.work?.rawValue ?? "libvirt is creating its domain"
            )
        case .parked:
            try release(run, permit)
            // Announce the guest's MAC addresses, or switches keep sending its frames to the former host.
            if order.hasChangedHost, !definition.networks.isEmpty, let connection = monitor.connection {
                sideQueue.add { try? connection.announceAddresses(of: definition.uuid) }
            }
        case .released:
            throw .preparing(
                name: order.name,
                reason: "libvirt does not say whether it runs; it counts as running"
            )
        case .failing(let error):
            // Report the failure only after the cleanup, because another host may then try.
            throw .preparing(
                name: order.name,
                reason: "its remains are being removed after a failed start (\(error))"
            )
        case .running, .incoming, .migratingOut, .leaving:
            throw .stillRuns(name: order.name, detail: run.guest.detail)
        }
    }

    /// Throws why the last run of `order` has failed, once nothing of that run is left.
    func throwFailure(of order: GuestSpec, uuid: String) throws(HypervisorError) {
        if let failure = failures.removeValue(forKey: uuid), failure.orderID == order.orderID {
            throw failure.error
        }
    }

    // MARK: Creating

    private func begin(
        _ order: GuestSpec,
        _ definition: DomainXML,
        _ permit: () throws(StartRefusal) -> MonotonicInstant
    )
        throws(HypervisorError)
    {
        let now = clock.now()
        guard let connection = monitor.connection, monitor.error(now: now) == nil else {
            throw silence(order.name, now)
        }
        guard !isBusy(definition.uuid) else { throw .notPermitted("libvirt is changing its definition") }
        guard !activations.isBusy(definition.uuid) else {
            throw .notPermitted("its disks are being given up")
        }
        if let other = monitor.snapshot?.domain(definition.uuid) {
            throw .stillRuns(name: order.name, detail: "as the domain '\(other.name)', which has its uuid")
        }
        try rbd.admit(definition, for: order)
        let definition = try adapted(definition, for: order)
        try LeaseCheck.require(for: order.name, permit, now: clock.now)
        let record = DomainRecord(
            order,
            uuid: definition.uuid,
            boot: settings.boot,
            now: now,
            phase: .starting
        )
        files.remove(definition.uuid)
        try files.write(record)
        let run = DomainRun(record, .creating, now: now)
        run.migrationBlocker = definition.migrationBlocker
        let places = definition.volumes.compactMap { $0.identity.flatMap { volumes[$0]?.target } }
        run.progress = StartProgress(disks: definition.storages + places, now: now)
        // Discard a late event from an earlier run of this domain.
        _ = monitor.consumeEnding(definition.uuid)
        run.isAwaited = true
        run.isNeverResumed = true
        runs[definition.uuid] = run
        let (answers, monitor, race, inspector) = (answers, monitor, run.race, inspector)
        let firmware = definition.firmwareFiles(order.firmware, ownStore: settings.directory)
        let (directories, media) = (address.directories, media)
        queue.add {
            let checks = StartChecks(domain: definition, connection: connection)
            let result = Result { () throws(HypervisorError) in
                let knowledge = inspector.knowledge(connection)
                let xml = try checks.prepare(order, firmware: firmware, knowledge, inspector.storage, media)
                guard connection.isAlive else { throw LibvirtDriver.brokenConnection(before: order.name) }
                guard race.pass() else {
                    let reason =
                        "the start was withdrawn while it waited for libvirt or its disks; check them and"
                        + " \(LibvirtDaemon.advice)"
                    throw .failed(name: order.name, reason: reason)
                }
                do throws(LibvirtError) {
                    // Remove saved memory, or a later 'virsh start' would run it against newer disks.
                    try connection.removeManagedSave(record.uuid)
                    guard let directories else { return try connection.createPaused(xml) }
                    return try directories.withPass(for: record.uuid) { () throws(LibvirtError) in
                        try connection.createPaused(xml)
                    }
                } catch {
                    throw error.atStart(of: order.name)
                }
            }
            let answer = Answers.Answer.made(result, isCertain: connection.isAlive)
            answers.put(Answers.Letter(uuid: record.uuid, orderID: record.orderID, answer: answer))
            monitor.refresh()
        }
    }

    /// The definition with this host's devices, and with a console port that is free here.
    private func adapted(_ recorded: DomainXML, for order: GuestSpec) throws(HypervisorError) -> DomainXML {
        let mapped: DomainXML
        do throws(DomainXMLError) { mapped = try recorded.replacingDevices(order.deviceMap) } catch {
            throw .failed(name: order.name, reason: error.description)
        }
        guard order.isProtected else { return mapped }
        let (domain, taken) = mapped.yieldingConsolePorts()
        notices += taken.map {
            "'\(order.name)' starts with another console port, because \($0) is in use; see 'virsh domdisplay'"
        }
        return domain
    }

    func definition(of order: GuestSpec) throws(HypervisorError) -> DomainXML {
        let definition: DomainXML
        do throws(DomainXMLError) { definition = try DomainXML(order.definition) } catch {
            throw .badDefinition(name: order.name, reason: error.description)
        }
        guard definition.memoryMiB <= order.memoryMiB else {
            throw .badDefinition(
                name: order.name,
                reason:
                    "it takes \(definition.memoryMiB) MiB, and the pool reserves \(order.memoryMiB) MiB for it; "
                    + "run 'holdfast vm set' with memory=\(definition.memoryMiB)MiB"
            )
        }
        return definition
    }

    /// The error for an unresponsive libvirt; after `silenceLimit` the start fails, so another host can try.
    private func silence(_ name: String, _ now: MonotonicInstant) -> HypervisorError {
        let error = monitor.error(now: now) ?? ("it was not reached yet", .zero)
        let reason = "libvirt on this host does not answer: \(error.text); \(LibvirtDaemon.advice)"
        return error.span > LibvirtDriver.silenceLimit
            ? .failed(name: name, reason: reason) : .notPermitted(reason)
    }

    // MARK: Resuming

    func release(_ run: DomainRun, _ permit: () throws(StartRefusal) -> MonotonicInstant)
        throws(HypervisorError)
    {
        let name = run.record.name
        guard let connection = monitor.connection else { throw silence(name, clock.now()) }
        try LeaseCheck.require(for: name, permit, now: clock.now)
        // From here on the guest may run, whatever libvirt answers.
        run.step = .released
        run.isAwaited = true
        run.changedAt = clock.now()
        run.isNeverResumed = false
        let (answers, monitor, record) = (answers, monitor, run.record)
        queue.add {
            var failure: LibvirtError?
            do throws(LibvirtError) { try connection.resume(record.uuid) } catch { failure = error }
            answers.put(
                Answers.Letter(uuid: record.uuid, orderID: record.orderID, answer: .released(failure))
            )
            monitor.refresh()
        }
        let deadline = clock.now() + LibvirtDriver.releaseLimit
        while run.isAwaited, clock.now() < deadline {
            clock.sleep(until: clock.now() + .milliseconds(2))
            processAnswers()
        }
        guard run.step == .running else {
            throw .preparing(name: name, reason: "libvirt does not say whether it runs; it counts as running")
        }
    }

    // MARK: Answers

    func processAnswers() {
        for letter in answers.consumeAll() {
            guard let run = runs[letter.uuid], run.record.orderID == letter.orderID else { continue }
            if case .guestAgent(let answer) = letter.answer {
                run.guestAgent.record(answer, now: clock.now())
                continue
            }
            run.isAwaited = false
            run.changedAt = clock.now()
            do throws(HypervisorError) {
                switch letter.answer {
                case .made(let result, let isCertain):
                    if case .failure = result { run.hasCreatedNothing = isCertain }
                    try made(run, result)
                case .released(let failure): try released(run, failure)
                case .migratedOut(let failure): migratedOut(run, failure)
                case .unpaused, .guestAgent: break
                }
            } catch {
                if run.stuck == nil { run.step = .failing(error) }
                // The fault may be the host's, and so concern other VMs too.
                testFailovers.change { $0.test.dueAt = min($0.test.dueAt, run.changedAt) }
            }
            // Ask for a new list; only a list that begins after this call counts.
            monitor.refresh()
        }
    }

    private func made(_ run: DomainRun, _ result: Result<LibvirtDomain, HypervisorError>)
        throws(HypervisorError)
    {
        run.record.name = try result.get().name
        run.isMade = true
        try enclose(run)
        if !run.isCondemned { run.step = run.wasStopped ? .leaving : .parked }
    }

    /// Finds the domain's emulator, ensures that a fence stops it, and records its process identity.
    func enclose(_ run: DomainRun) throws(HypervisorError) {
        let name = run.record.name
        if let directory = address.runDirectory {
            guard let process = emulator.process(of: name) else {
                throw .failed(
                    name: name,
                    reason: "its emulator has ended, or has no pid file in \(directory)"
                )
            }
            run.record.process = process
            try emulator.enclose(process, name: name, uuid: run.record.uuid)
        }
        try files.write(run.record)
    }

    private func released(_ run: DomainRun, _ failure: LibvirtError?) throws(HypervisorError) {
        if let failure {
            // After a broken connection the outcome is unknown until the next list.
            guard failure.kind != .connection else { return }
            throw .failed(name: run.record.name, reason: "libvirt did not resume it: \(failure)")
        }
        try confirm(run)
    }

    /// The domain was seen running.
    func confirm(_ run: DomainRun) throws(HypervisorError) {
        run.step = .running
        run.record.phase = .running
        // Clear the pause here, because the last list may still show the domain paused.
        run.isPaused = false
        run.pause = nil
        // A failed write is harmless: the next run of the manager checks whether the domain runs.
        try? files.write(run.record)
    }
}

extension LibvirtError {
    fileprivate func atStart(of name: String) -> HypervisorError {
        if kind == .definition { return .badDefinition(name: name, reason: description) }
        let reason =
            "libvirt could not create it: \(description.split(separator: "\n").joined(separator: " ").prefix(600))"
        // Match the messages of QEMU and of virtlockd; libvirt has no error code for QEMU's.
        let isLock =
            description.contains("Is another process using the image")
            || description.contains("Lockspace resource")
        return isLock ? .locked(name: name, reason: reason) : .failed(name: name, reason: reason)
    }
}
