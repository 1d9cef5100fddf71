import LinuxPlatform
package import ManagerAPI
package import PoolModel
import StorageAccess
import Synchronization

extension LibvirtDriver {
    package func accept(_ definition: String, named name: String)
        throws(HypervisorError) -> String
    {
        let domain: DomainXML
        do throws(DomainXMLError) {
            domain = try DomainXML(definition)
            guard domain.tree["os"]?["type"] != nil else { throw .missing("os><type") }
        } catch { throw .badDefinition(name: name, reason: error.description) }
        var recorded = RecordedDomain(text: definition)
        recorded?.rename(to: name)
        return recorded?.text ?? domain.tree.document
    }

    /// Finds XML that libvirt cannot read, and another VM's disk under any name.
    ///
    /// Every start checks again.
    package func obstacle(to definition: String) -> String? {
        let (inspector, snapshot, begun) = (inspector, snapshot, clock.now())
        if begun - looking.since > .seconds(10) { looking = (begun, .zero) }
        guard looking.spent < .seconds(1), let connection = monitor.connection,
            let domain = try? DomainXML(definition)
        else { return nil }
        defer { looking.spent = looking.spent + (clock.now() - begun) }
        let reason = BoundedCall.within(.seconds(1)) { () -> String? in
            let knowledge = inspector.knowledge(connection)
            let files = StartChecks(domain: domain, connection: connection).placed.files
            let clash = knowledge.register.clash(files, of: domain.uuid) {
                knowledge.vms[$0]?.isDesiredOn != true && snapshot?.domain($0) == nil
            } rivals: {
                knowledge.vms[$0]?.name
            }
            guard clash == nil else { return clash?.description }
            do throws(LibvirtError) { try connection.validate(domain.tree) } catch {
                if error.kind == .definition { return error.description }
            }
            return nil
        }
        return reason ?? nil
    }

    package func track(_ vms: [TrackedVM], disks: PoolDisks) {
        inspector.track(vms, disks: disks)
        let byUUID = Dictionary(vms.map { ($0.uuid, $0) }) { $1 }
        testFailovers.change {
            for vm in vms where vm.failedMigrations > $0.vms[vm.uuid]?.failedMigrations ?? .max {
                $0.schedule.doubt(vm.uuid)
            }
            $0.vms = byUUID
            $0.hasChanged = true
        }
        media.track(byUUID)
    }

    package func track(processors: [String: String]) { inspector.track(processors: processors) }

    package func track(counters: [String: Int64]) { inspector.storage.counters.track(reported: counters) }

    package func track(segments plan: SegmentPlan) { segments.track(plan) }

    package var checks: DriverChecks {
        var checks = DriverChecks()
        checks.vms = inspector.checks(
            failedTestFailovers: testFailovers.shared.withLock { $0.failures.filter { runs[$0.key] == nil } }
        )
        checks.testDomain = lastTestDomain()
        checks.counters = inspector.storage.counters.written
        segments.add(to: &checks)
        return checks
    }

    package var inspection: Inspection {
        var inspection = inspector.inspection
        // Add the carrier's serials here, because storage that hangs it may hang the inspector too.
        inspection.firmware.merge(carrier.outdated, uniquingKeysWith: max)
        let guests = unmanaged.values.map(\.guest).sorted { $0.uuid < $1.uuid }.compactMap { guest in
            var guest = guest
            let aliases = inspector.aliases(ofUnmanaged: guest.uuid)
            guest.disks.merge(aliases) { own, _ in own }
            return runs[guest.uuid]?.isUnmanaged == false && aliases.isEmpty ? nil : guest
        }
        if !guests.isEmpty { inspection.unmanaged = guests }
        let unmovable = runs.compactMapValues(\.migrationObstacle).merging(inspection.unmovable ?? [:]) {
            own,
            _ in
            own
        }
        if !unmovable.isEmpty { inspection.unmovable = unmovable }
        addFindings(to: &inspection)
        return inspection
    }
    package var volumes: [String: VolumePlace] { inspector.volumes }
    package var hasInspectedAll: Bool { inspector.hasInspectedAll }

    func rbdRun(_ uuid: String) -> RBDState.Run? {
        guard let run = runs[uuid], run.record.phase == .running, let process = run.record.process,
            let state = liveDomains[uuid]?.state
        else { return nil }
        var found = RBDState.Run(pid: process.pid, disks: Set(state.neededLayers.compactMap(\.identity)))
        found.hasDiskError = run.pause == .diskError
        return found
    }

    package func unpause(_ uuid: String, permit: () throws(StartRefusal) -> MonotonicInstant)
        throws(HypervisorError)
    {
        guard let run = runs[uuid], run.step == .running, !run.isAwaited, let connection = monitor.connection
        else { return }
        try LeaseCheck.require(for: run.record.name, permit, now: clock.now)
        run.isAwaited = true
        let (answers, monitor, orderID, sleeps) = (answers, monitor, run.record.orderID, run.pause == .asleep)
        queue.add {
            // The next list shows whether it has worked.
            if sleeps { try? connection.wake(uuid) } else { try? connection.resume(uuid) }
            answers.put(Answers.Letter(uuid: uuid, orderID: orderID, answer: .unpaused))
            monitor.refresh()
        }
    }

    package func cancelMigration(_ uuid: String, to address: String?) {
        let now = clock.now()
        guard let run = runs[uuid], now - run.pressedAt > .seconds(1), let connection = monitor.connection
        else {
            return
        }
        run.pressedAt = now
        run.destination = run.destination ?? address
        run.abortedAt = run.abortedAt ?? now
        // Do not keep aborting: each abort waits for the emulator's monitor, and takes a thread.
        guard now - (run.abortedAt ?? now) < .seconds(2) else { return }
        sideQueue.add { try? connection.abortJob(uuid) }
    }

    package func askGuestAgent(_ uuid: String) -> MonotonicInstant? {
        guard let run = runs[uuid] else { return nil }
        let now = clock.now()
        if now >= run.guestAgent.dueAt, let connection = monitor.connection {
            run.guestAgent.dueAt = .distantFuture
            let (answers, orderID) = (answers, run.record.orderID)
            sideQueue.add {
                answers.put(
                    Answers.Letter(
                        uuid: uuid,
                        orderID: orderID,
                        answer: .guestAgent(connection.askAgent(uuid))
                    )
                )
            }
        }
        return run.guestAgent.lastResponsive(now: now)
    }

    /// Notes the definitions in `snapshot`, and tells the carrier which firmware files are in use.
    func syncDefinitions(_ snapshot: LibvirtSnapshot?, _ now: MonotonicInstant) {
        var jobs: [FirmwareCarrier.Job: Int] = [:]
        for (uuid, run) in runs {
            let live = liveDomains[uuid] ?? LiveDomain()
            liveDomains[uuid] = live
            let isNew = live.update(run.record.phase == .running ? snapshot?.texts[uuid] : nil)
            guard run.record.phase == .running else { continue }
            if isNew || !run.isDescribed || !run.record.firmware.isEmpty, let plan = inspector.plan(of: uuid)
            {
                // A guest that somebody has started by hand changes its firmware state too.
                let name = run.isUnmanaged ? "\(run.record.startedAt.nanoseconds)" : run.record.orderID
                for file in live.state?.firmwareFiles(plan, ownStore: settings.directory) ?? [] {
                    jobs[FirmwareCarrier.Job(file: file, orderID: name)] = plan.serials[file.path] ?? 0
                }
            }
            if let state = live.state { recordRoutes(of: run, state, isNew: isNew) }
            if isNew || run.liveNeeds == nil { run.liveNeeds = live.state?.needs }
            guard !run.isUnmanaged else { continue }
            if isNew || !run.isDescribed, let state = live.state {
                run.migrationBlocker = state.migrationBlocker
                run.migrationObstacle = live.migrationObstacle
                run.isDescribed = true
                let former = run.record
                run.record.firmware = state.firmware
                if run.record != former { try? files.write(run.record) }
            }
        }
        carrier.set(jobs)
        // Refill no drive during a migration, which must find the drives as it has described them.
        media.track(owed: Set(runs.filter { $1.step == .running && liveDomains[$0]?.owesMedia == true }.keys))
        if carrier.beginsToHang(now: now) { sideQueue.add { [carrier] in carrier.outdateCopies() } }

    }
}
