import LinuxPlatform
package import ManagerAPI
package import PoolModel
import Synchronization

/// The calls that change what libvirt stores, one at a time for each domain.
final class Chores: Sendable {
    struct Chore {
        /// What was asked for.
        let key: String
        /// Nil while the chore is under way.
        var endedAt: MonotonicInstant?
        /// When the chore's outcome was first returned.
        var shownAt: MonotonicInstant?
        var error: LibvirtError?
    }

    /// The newest chore of each domain, by UUID.
    let all = Mutex<[String: Chore]>([:])
    let news = Mutex<[StoreNews]>([])

    func report(_ item: StoreNews) { news.withLock { $0.append(item) } }
}

/// Stored definitions (decision 0185).
extension LibvirtDriver {
    /// How long a list stays fresh; an older list may miss a change that another host has reported.
    private static let gap = TimeSpan.seconds(4)
    private static let retryInterval = TimeSpan.seconds(10)

    package var domains: [String: KnownDomain]? { error == nil ? known : nil }

    package var revision: Int64? {
        // Give no revision during a migration: the list alone does not say if a paused source has left.
        guard error == nil, freshSnapshot?.domains.allSatisfy({ $0.migration == nil }) == true else {
            return nil
        }
        return listedAt.nanoseconds
    }

    var freshSnapshot: LibvirtSnapshot? {
        snapshot.flatMap { clock.now() - $0.confirmed < LibvirtDriver.gap ? $0 : nil }
    }

    package func hasListed(since instant: MonotonicInstant) -> Bool {
        if listedAt < instant { monitor.refresh() }
        return listedAt >= instant
    }

    package func definition(_ query: DefinitionQuery) -> LiveDefinition? {
        guard let snapshot = freshSnapshot, let live = liveDomains[query.uuid],
            snapshot.domain(query.uuid) == nil || snapshot.texts[query.uuid] != nil
        else { return nil }
        var definition = live.definition(query, stored: snapshot.stored[query.uuid])
        // A migration that has lost its client leaves the source paused, while the destination may run.
        if let run = runs[query.uuid] { definition?.hasLeft = run.isPaused && run.migrationByHand != nil }
        return definition
    }

    package func define(_ vm: TrackedVM, token: String, onlyHistory: Bool) throws(HypervisorError) {
        let (store, chores) = (settings.directory, chores)
        let isRunning = known?[vm.uuid]?.isRunning == true
        let chore = perform("define \(token)", vm.uuid, "define") { work throws(LibvirtError) in
            guard var recorded = RecordedDomain(text: vm.definition),
                let domain = try? DomainXML(vm.definition)
            else { throw LibvirtError(.definition, "the recorded definition is not domain XML") }
            do throws(DomainXMLError) { try recorded.replaceDevices(vm.deviceMap) } catch {
                throw LibvirtError(.definition, error.description)
            }
            if !isRunning {
                try work.prepare(domain, firmware: domain.firmwareFiles(vm.firmware, ownStore: store))
            }
            if !onlyHistory { try work.define(recorded, named: vm.name) }
            let refused = try work.restoreHistory(of: recorded)
            guard !refused.isEmpty else { return }
            let file = try? work.directories?.save(vm.definition, of: vm.uuid)
            let text =
                "libvirt has refused the snapshots or checkpoints \(refused.joined(separator: ", ")) of"
                + " '\(vm.name)'; their data is untouched, and their metadata is in \(file ?? "your last export")"
            chores.report(.warning(text))
        }
        if let error = chore?.error { throw .failed(name: vm.name, reason: error.description) }
        guard chore != nil else { throw .preparing(name: vm.name, reason: "libvirt is defining it") }
        chores.all.withLock { $0[vm.uuid] = nil }
    }

    package func undefine(_ uuid: String) {
        let (chores, name) = (chores, known?[uuid]?.name ?? uuid)
        perform("undefine", uuid, "remove") { work throws(LibvirtError) in
            let file = try work.save()
            try work.connection.undefine(uuid)
            chores.report(
                .notice(
                    "this host's definition of '\(name)' is out of date, and was removed"
                        + (file.map { "; a copy is in \($0)" } ?? "")
                )
            )
        }
    }

    package func setAutostart(_ uuid: String, _ isOn: Bool) {
        perform("autostart \(isOn)", uuid, "set the autostart of") { work throws(LibvirtError) in
            try work.connection.setAutostart(uuid, isOn)
        }
    }

    package func startByHand(_ uuid: String) -> Bool {
        guard !isBusy(uuid), monitor.connection != nil else { return false }
        perform("start", uuid, "start") { work throws(LibvirtError) in try work.connection.start(uuid) }
        return true
    }

    package func disown(_ uuid: String) {
        guard let run = runs[uuid], !run.isUnmanaged, let domain = snapshot?.domain(uuid) else { return }
        disown(run, domain, clock.now())
    }

    package func mayHaveLeft(_ uuid: String, named name: String, since: Int64, isThisBoot: Bool) -> Bool {
        let event = isThisBoot ? monitor.lastEnding(of: uuid, since: since) : nil
        guard event != .migrated, address.directories != nil else { return event == .migrated }
        return switch DomainLog(of: name, uuid: uuid, since: since) {
        case .migrated: true
        case .ended, .silent: false
        case .migrating, .unusable: isThisBoot && event ?? .unknown == .unknown
        }
    }

    package func save(_ vm: TrackedVM) -> Bool {
        guard let directories = address.directories else { return true }
        guard let file = try? directories.save(vm.definition, of: vm.uuid) else { return false }
        chores.report(.notice("somebody has undefined '\(vm.name)'; its last definition is in \(file)"))
        return true
    }

    package func guardStarts(of uuids: Set<String>, disks: GuardedDisks) {
        guard uuids != guarded || disks != guardedDisks || clock.now() >= guardAt else { return }
        guarded = uuids
        guardedDisks = disks
        guardAt = .distantFuture
        do throws(SystemError) {
            try address.directories?.list(uuids, disks: disks)
        } catch {
            guardAt = clock.now() + LibvirtDriver.retryInterval
            chores.report(.warning("after a boot, libvirt's hook would not know the pool's VMs: \(error)"))
        }
    }

    package func consumeNews() -> [StoreNews] {
        let changes = monitor.consumeDefinitionChanges().map { uuid, isDefined in
            inspector.checkAgain(uuid)
            return isDefined ? StoreNews.defined(uuid: uuid) : .undefined(uuid: uuid)
        }
        return (carrier.consumeMessages() + exchange(&notices, with: [])).map { .warning($0) }
            + inspector.needMonitor.consumeMessages().map { .notice($0) } + changes
            + chores.news.withLock { exchange(&$0, with: []) }
    }

    /// Whether libvirt works on the domain's definition, or no list shows the result yet.
    func isBusy(_ uuid: String) -> Bool {
        guard let chore = chores.all.withLock({ $0[uuid] }) else { return false }
        return chore.endedAt.map { !hasListed(since: $0) } ?? true
    }

    /// Checks the checkpoints and bitmaps once in each run of a VM's emulator.
    func checkCheckpoints(_ snapshot: LibvirtSnapshot) {
        checkedRuns = checkedRuns.filter { snapshot.domain($0.key)?.id == $0.value }
        for domain in snapshot.domains where domain.state == .running && checkedRuns[domain.uuid] == nil {
            guard guarded?.contains(domain.uuid) == true, let stored = snapshot.stored[domain.uuid],
                !isBusy(domain.uuid), let state = liveDomains[domain.uuid]?.state,
                let connection = monitor.connection
            else { continue }
            checkedRuns[domain.uuid] = domain.id
            let images = PlacedDisks(state, volumes: volumes).written.filter { $0.disk.format == "qcow2" }
                .map(\.path)
            guard !stored.history.checkpoints.isEmpty || !images.isEmpty else { continue }
            let (work, chores) = (
                Housekeeping(uuid: domain.uuid, connection: connection, directories: nil), chores
            )
            sideQueue.add {
                var names = work.dropBrokenCheckpoints(of: stored)
                // Checkpoints that are intact show that the last emulator has ended in order.
                if stored.history.checkpoints.isEmpty || !names.isEmpty {
                    do throws(LibvirtError) { names += try work.dropBrokenBitmaps(in: images) } catch {
                        chores.report(.warning("the bitmaps of '\(domain.name)' were not checked: \(error)"))
                    }
                }
                if !names.isEmpty { chores.report(.lostCheckpoints(uuid: work.uuid, names: names)) }
            }
        }
    }

    /// Begins `body` unless that was just done; returns the outcome once a list shows it.
    @discardableResult
    private func perform(
        _ key: String,
        _ uuid: String,
        _ verb: String,
        _ body: @escaping @Sendable (Housekeeping) throws(LibvirtError) -> Void
    ) -> Chores.Chore? {
        guard !isBusy(uuid), let connection = monitor.connection else { return nil }
        // The retry interval starts when the caller first sees the outcome, so a slow list cannot hide it.
        if let chore = chores.all.withLock({ $0[uuid] }), chore.key == key,
            chore.error != nil || key.hasPrefix("define")
        {
            let shownAt = chore.shownAt ?? clock.now()
            chores.all.withLock { $0[uuid]?.shownAt = shownAt }
            if clock.now() - shownAt < LibvirtDriver.retryInterval { return chore }
        }
        chores.all.withLock { $0[uuid] = Chores.Chore(key: key) }
        let work = Housekeeping(uuid: uuid, connection: connection, directories: address.directories)
        let (chores, monitor, name) = (chores, monitor, known?[uuid]?.name ?? uuid)
        queue.add {
            var chore = Chores.Chore(key: key)
            do throws(LibvirtError) {
                try body(work)
            } catch {
                chore.error = error
                chores.report(.warning("libvirt did not \(verb) '\(name)': \(error)"))
            }
            chore.endedAt = BootClock().now()
            chores.all.withLock { [chore] in $0[uuid] = chore }
            monitor.refresh()
        }
        return nil
    }
}
