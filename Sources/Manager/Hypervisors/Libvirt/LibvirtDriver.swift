import LinuxPlatform
package import ManagerAPI
import PoolModel
import Synchronization

/// The hypervisor of plain Linux hosts: QEMU/KVM guests through libvirt.
///
/// A VM is a persistent domain on its home. Elsewhere it starts or arrives transient, and is then defined.
/// A start has two steps, each with its own call of `start`. First libvirt creates the domain paused. Then
/// the driver resumes it, with the daemon's permit and a valid lease. No call here waits for libvirt longer
/// than `releaseLimit`. While libvirt does not answer, every guest that may run counts as running.
package final class LibvirtDriver: HypervisorDriver {
    let address: LibvirtAddress
    let settings: DriverSettings
    let files: DomainFiles
    let emulator: Emulator
    let monitor: LibvirtMonitor
    let queue: CallQueue
    let clock = BootClock()
    /// For calls that must neither wait for starts and migrations, nor hold them up.
    let sideQueue: CallQueue
    let inspector: Inspector
    let diskChecks: HookChecks<DiskVerdict>
    let sourceChecks: HookChecks<SourceVerdict>
    let carrier: FirmwareCarrier
    let testFailovers: TestFailoverRunner
    let media: MediaMonitor
    let rbd: RBDMonitor
    let segments: SegmentMonitor
    let chores = Chores()
    /// Wakes the manager.
    let changed: @Sendable () -> Void
    /// The list that `runs` reflects, and its domains.
    var snapshot: LibvirtSnapshot?
    var known: [String: KnownDomain]?
    /// The VMs for which the hook asks, and when their list may be written again after a failure.
    var guarded: Set<String>?
    var guardedDisks: GuardedDisks?
    var guardAt = MonotonicInstant.distantPast
    /// By UUID: the id of the run whose checkpoints were checked.
    var checkedRuns: [String: Int32] = [:]
    /// Whether the host shuts down, as of an instant.
    var shutdown = (isUnderWay: false, askedAt: MonotonicInstant.distantPast)
    /// By UUID.
    var liveDomains: [String: LiveDomain] = [:]
    /// By the id of the request.
    var diskMoves: [UInt32: DiskMoveRunner] = [:]
    /// By the other host's address.
    var peers: [String: PeerMonitor] = [:]
    /// The guests of other hosts that this host reports, by UUID.
    var peerDomains: [String: (live: LiveDomain, askedAt: MonotonicInstant)] = [:]
    /// When the list that `runs` reflects was asked for.
    var listedAt = MonotonicInstant.distantPast
    /// By UUID.
    var runs: [String: DomainRun] = [:]
    /// Starts that failed, until they are asked for again.
    var failures: [String: (orderID: String, error: HypervisorError)] = [:]
    /// Failed migrations that are not yet reported.
    var lostMigrations: [FailedMigration] = []
    /// Sentences for the log.
    var notices: [String] = []
    /// By UUID: the guests whose disks other hosts must know, each with what it was read from.
    var unmanaged: [String: (texts: DomainTexts, guest: UnmanagedGuest)] = [:]
    /// How long `obstacle` has looked at disks, counted from when.
    var looking = (since: MonotonicInstant.distantPast, spent: TimeSpan.zero)
    /// What libvirt answered since the last turn.
    let answers = Answers()
    let activations = DiskActivations()
    /// The UUIDs of the domains whose disks may be active on this host.
    var visitors: Set<String> = []

    /// How long a start waits for libvirt to resume a domain; it never waits for the creation.
    static let releaseLimit = TimeSpan.seconds(3)
    /// How long libvirt may be silent before an order is given back, to be tried on another host.
    static let silenceLimit = TimeSpan.seconds(30)
    /// How long libvirt has to say how a domain ended, once nothing is left of it.
    static let wordLimit = TimeSpan.seconds(1)
    /// How long the report of an end waits for a new start after a shutdown, `virsh destroy` or a revert,
    /// or for a firmware copy.
    static let endLimit = TimeSpan.seconds(3)
    /// How long a migration that has failed or was aborted may keep its guest.
    static let abortLimit = TimeSpan.seconds(10)
    /// How often libvirt is asked again to shut a domain down or to end it.
    static let pressInterval = TimeSpan.seconds(5)

    /// A driver that begins to connect to libvirt; `changed` is called on another thread when a domain
    /// changes.
    package init(
        _ address: LibvirtAddress,
        _ settings: DriverSettings,
        changed: @escaping @Sendable () -> Void = {}
    ) throws(HypervisorError) {
        self.address = address
        self.settings = settings
        self.changed = changed
        files = DomainFiles(directory: settings.directory)
        emulator = Emulator(runDirectory: address.runDirectory, guestCgroup: settings.guestCgroup)
        do throws(SystemError) {
            monitor = try LibvirtMonitor(address, changed: changed)
            // One thread for each of the most starts that `parallel-starts` allows.
            queue = try CallQueue(threadCount: 16)
            sideQueue = try CallQueue(threadCount: 4)
            rbd = try RBDMonitor(monitor: monitor, changed: changed)
            inspector = Inspector(
                monitor: monitor,
                rbd: rbd,
                settings,
                runDirectory: address.runDirectory,
                hostName: address.migrationURI
            )
            segments = try SegmentMonitor(
                monitor: monitor,
                hostName: address.migrationURI,
                digest: settings.keyedDigest
            )
            let silence = DiskVerdict.pending("its storage has not answered yet")
            diskChecks = try HookChecks(
                pending: silence,
                timeout: .seconds(5),
                late: silence,
                changed: changed
            )
            sourceChecks = try HookChecks(
                pending: .pending,
                timeout: .seconds(3),
                late: .unreachable,
                changed: changed
            )
            testFailovers = try TestFailoverRunner(
                address,
                monitor: monitor,
                inspector: inspector,
                directory: settings.directory
            )
            media = MediaMonitor(monitor: monitor, needs: inspector.needMonitor)
            carrier = try FirmwareCarrier { [inspector] in inspector.checkAgain($0) }
        } catch {
            throw .unusable("no threads for libvirt: \(error)")
        }
    }

    deinit {
        monitor.close()
        queue.close()
        sideQueue.close()
        inspector.close()
        carrier.close()
        testFailovers.change { $0.isClosed = true }
        media.close()
        segments.close()
        rbd.close()
        for peer in peers.values { peer.close() }
        for runner in diskMoves.values { runner.close() }
    }

    /// A description for log and status.
    package var summary: String {
        let group =
            settings.guestCgroup.map { "a fence kills \($0)" }
            ?? "without a cgroup: Holdfast cannot check that they have stopped"
        return
            "libvirt driver at \(address.uri), \(settings.totalMiB) MiB for guests, files in \(settings.directory),"
            + " \(group)"
    }

    package var totalMiB: Int { settings.totalMiB }

    /// The host's processors, their models, and the networks that are up.
    package var capabilities: HostCapabilities { monitor.capabilities }

    /// What the domain XML names.
    package func needs(of definition: String) -> GuestNeeds {
        (try? DomainXML(definition).needs) ?? GuestNeeds()
    }

    /// The run with this UUID.
    ///
    /// A caller that knows no UUID asks by name.
    func run(_ id: String) -> DomainRun? { runs[id] ?? runs.values.first { $0.record.name == id } }

    /// What is wrong with libvirt; what ran counts as running meanwhile.
    package var error: String? {
        monitor.error(now: clock.now()).map {
            guard !monitor.isTooOld else { return $0.text }
            return
                "libvirt does not answer at \(address.uri) (\($0.text)): what ran on this host counts as running, and "
                + "nothing is started here; \(LibvirtDaemon.advice)"
        }
    }

    // MARK: Adopting

    /// Finds the domains of an earlier run from their files, and drops those of an earlier boot.
    ///
    /// It waits briefly for libvirt. Without an answer, it uses libvirt's files to see what runs.
    package func findGuests() throws(HypervisorError) -> [String] {
        try settings.prepare()
        address.directories?.withdrawPasses()
        var messages: [String] = []
        for name in try files.names() {
            if let message = try findGuests(name) { messages.append(message) }
        }
        let deadline = clock.now() + .seconds(5)
        while monitor.snapshot == nil, clock.now() < deadline {
            clock.sleep(until: clock.now() + .milliseconds(50))
        }
        if monitor.snapshot == nil { messages += meetUnlisted() }
        return messages
    }

    private func findGuests(_ name: String) throws(HypervisorError) -> String? {
        guard let record = files.read(name) else {
            throw .unusable(
                "the file \(settings.directory)/\(name).domain is damaged, so it is unknown whether '\(name)' runs; "
                    + "make sure that it does not ('virsh list'), then remove the file"
            )
        }
        guard record.boot == settings.boot else {
            files.remove(name)
            return nil
        }
        // A domain that was starting is checked later. If it is still paused, it was never resumed.
        let steps: [DomainRecord.Phase: DomainRun.Step] = [.running: .running, .incoming: .incoming]
        let run = DomainRun(record, steps[record.phase] ?? .released, now: clock.now())
        if record.phase == .incoming { run.address = address.migrationURI }
        runs[record.uuid] = run
        if record.phase == .running, record.process?.isRunning == false {
            // Mark the copies stale: the domain ended while no manager copied its firmware state.
            for path in record.firmware {
                FirmwareFile(path: path, uuid: record.uuid, stores: []).outdateCopies()
            }
        }
        return "'\(record.name)' may still run as domain \(record.uuid), order \(record.orderID)"
    }

    // MARK: Listing

    /// Every domain that runs or may run, including unmanaged ones.
    package func guests() -> [Guest] {
        let listed = runs.values.filter { !$0.isCutOff && !isAbandoned($0) }
        var guests = listed.sorted { $0.record.name < $1.record.name }.map(\.guest)
        let state = rbd.state.withLock { $0 }
        for index in guests.indices { state.describe(&guests[index]) }
        return guests
    }

    /// Whether the start was given up before libvirt got it, so that its order need not wait for libvirt.
    private func isAbandoned(_ run: DomainRun) -> Bool {
        run.isNeverResumed && (run.isCondemned || run.wasStopped) && (run.isAwaited || error != nil)
            && run.race.close()
    }

    /// The guests that are gone since the last call.
    package func ended() -> [GuestEnd] {
        processAnswers()
        let now = clock.now()
        let snapshot = monitor.snapshot
        let isNewList = snapshot?.begun != listedAt
        if isNewList {
            findUnmanaged(snapshot, now)
            recordUnmanagedDisks(snapshot)
            inspector.track(ownDomains: snapshot?.descriptions ?? [:])
            known = snapshot?.known
            liveDomains = liveDomains.filter { known?[$0.key] != nil || runs[$0.key] != nil }
            for uuid in (known ?? [:]).keys where liveDomains[uuid] == nil {
                liveDomains[uuid] = LiveDomain()
            }
        }
        self.snapshot = snapshot
        syncDefinitions(snapshot, now)
        listedAt = snapshot?.begun ?? listedAt
        if let snapshot { checkCheckpoints(snapshot) }
        var ends: [GuestEnd] = []
        let runCount = runs.count
        visitors.formUnion(runs.keys)
        for (id, run) in runs {
            reconcile(run, snapshot, now)
            guard isGone(run, snapshot) else {
                run.goneSince = nil
                run.proof = nil
                watchDying(run, now)
                continue
            }
            guard isReportedOrLate(run, now), !mayStillWrite(run, now) else { continue }
            runs[id] = nil
            _ = liveDomains[id]?.update(nil)
            if !run.isUnmanaged { files.remove(id) }
            inspector.storage.counters.release(id)
            inspector.checkAgain(id)
            // Restore the state: libvirt has deleted the TPM of an adopted transient domain.
            for file in liveDomains[id]?.state?.firmwareFiles(
                FirmwarePlan(),
                ownStore: settings.directory
            ) ?? [] {
                sideQueue.add { try? file.restore() }
            }
            if let end = ending(of: run, now) { ends.append(end) }
        }
        rbd.update(rbdRun)
        let isStarting = runs.values.contains { $0.step == .creating }
        testFailovers.shared.withLock { $0.isStartingVMs = isStarting }
        if isNewList || runs.count != runCount { deactivateLeftDisks() }
        return ends
    }
}
