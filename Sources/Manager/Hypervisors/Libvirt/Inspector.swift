import DaemonAPI
import Health
import LinuxPlatform
import ManagerAPI
import PoolModel
import StorageAccess
import Synchronization

/// Checks in the background whether this host could start each VM of the pool.
///
/// `LibvirtDriver` owns it, and says on the manager's main thread which VMs to track. Inspections run on the
/// threads of a `Prober`, one for each set of shared file systems, so a hung mount holds up only its own VMs.
/// `StartChecks` and `StorageChecks` do the checks. `NeedMonitor` watches what many VMs share, and asks for a
/// new inspection when that changes.
///
/// One mutex guards the results, and is never held during I/O. A result is stored only if the VM has not
/// changed meanwhile, and only tracked VMs have one. Each has its time, so the manager can tell when it is
/// overdue.
final class Inspector: Sendable {
    private enum Subject: Hashable {
        case vm(uuid: String)
        case unmanagedGuests
        case ownDomain(uuid: String)
    }

    /// What the last inspection of a VM has found against its start.
    private struct Findings {
        let definitionHash: String
        let obstacles: [HostObstacle]
        /// Why the disks are not known to be the VM's.
        let unknown: UnknownCause?
        let lane: String
        /// When the inspection began.
        let at: MonotonicInstant
    }

    private struct SharedState {
        var knowledge = DiskKnowledge()
        var vms: [String: TrackedVM] { knowledge.vms }
        var changed: Set<String> = []
        /// The VMs whose present definition the register does not know.
        var unregistered: Set<String> = []
        var files: [String: [String]] = [:]
        var inspection = Inspection()
        /// By UUID.
        var findings: [String: Findings] = [:]
        /// By UUID: the shared file systems that can hang the VM's inspection, and no other VM's.
        var lanes: [String: String] = [:]
        /// By UUID: since when an inspection has been due because of a change.
        var dueSince: [String: MonotonicInstant] = [:]

        var volumes: [String: VolumePlace] = [:]
        /// By UUID: the processors with which other hosts run the VMs.
        var processors: [String: String] = [:]
        /// By UUID: the guests without a start order, and the pool's names for their disks that VMs have.
        var unmanaged: [String: DomainTexts] = [:]
        var aliases: [String: [String: GuestNeeds.DiskUse]] = [:]
        /// How often those guests or the VMs have changed, and the count that `aliases` is from.
        var changes = (count: 0, resolved: 0)

        /// By UUID: the XML of all domains of this host, and their local disks.
        var ownDomains: [String: [String]] = [:]
        var localDisks: [String: [String: DiskHomes.File]] = [:]

        /// By UUID: the real paths of those domains' files whose content the guest decides.
        var rawFiles: [String: [String]] = [:]

        mutating func reportRawFiles() {
            let all = rawFiles.filter { vms[$0.key] == nil && !$0.value.isEmpty }
            inspection.rawFiles = all.isEmpty ? nil : all
        }

        var subjects: [Subject: String] {
            let others = ownDomains.keys.map { Subject.ownDomain(uuid: $0) } + [.unmanagedGuests]
            let all = vms.keys.map { (Subject.vm(uuid: $0), lanes[$0] ?? "") } + others.map { ($0, "") }
            return Dictionary(uniqueKeysWithValues: all)
        }

        /// `files` is nil while they have not been looked at.
        mutating func register(_ vm: TrackedVM, paths: [(path: String, isRaw: Bool)], files: [DiskFile]?) {
            guard vms[vm.uuid]?.definition == vm.definition else { return }
            knowledge.register.paths[vm.uuid] = paths
            if let files { knowledge.register.set(files, of: vm.uuid) }
        }
    }

    private let shared = Mutex(SharedState())
    /// Held while new VMs are registered, so that a second caller waits for them too.
    private let registering = Mutex(())
    let needMonitor: NeedMonitor
    let storage: StorageChecks
    private let rbd: RBDMonitor
    private let prober = Prober<Subject, Never>(name: "hf-inspect", batchLimit: 1)
    private let monitor: LibvirtMonitor
    private let ownStore: String
    private let runDirectory: String?

    private static let interval = TimeSpan.seconds(300)
    /// How soon a VM that this host cannot start is inspected again, so that a repair is noticed.
    private static let retryInterval = TimeSpan.seconds(5)
    /// The time limit for looking at files, so that one VM's dead file server does not block other starts.
    private static let registerTimeout = TimeSpan.seconds(3)

    init(
        monitor: LibvirtMonitor,
        rbd: RBDMonitor,
        _ settings: DriverSettings,
        runDirectory: String?,
        hostName: String = ""
    ) {
        self.rbd = rbd
        self.monitor = monitor
        self.ownStore = settings.directory
        self.runDirectory = runDirectory
        storage = StorageChecks(hostName: hostName, runDirectory: runDirectory)
        needMonitor = NeedMonitor(
            monitor: monitor,
            counters: storage.counters,
            keyedDigest: settings.keyedDigest
        )
        prober.start { [weak self] subjects, report in
            guard let self, let connection = monitor.connection else { return }
            for subject in subjects { report(subject, nil, probe(subject, connection)) }
        }
        needMonitor.begin(runDirectory: runDirectory) { [weak self] in self?.checkAgain($0) }
        storage.counters.begin { [weak self] in self?.checkAgain($0) }
    }

    /// Returns when the subject is due again.
    private func probe(_ subject: Subject, _ connection: LibvirtConnection) -> TimeSpan? {
        switch subject {
        case .vm(let uuid): return shared.withLock { $0.vms[uuid] }.flatMap { inspect($0, connection) }
        case .unmanagedGuests: resolveUnmanaged(connection)
        case .ownDomain(let uuid): findLocalDisks(of: uuid, connection)
        }
        return nil
    }

    var inspection: Inspection {
        prober.poll()
        var inspection = shared.withLock { $0.inspection }
        // A finding that a hung inspection has not renewed must not keep the VM down.
        if let changing = inspection.changingImages {
            let now = BootClock().now()
            let findings = shared.withLock { $0.findings }
            inspection.changingImages = changing.filter {
                now - (findings[$0.key]?.at ?? .distantPast) < .seconds(10)
            }
        }
        needMonitor.add(to: &inspection)
        inspection.cephIP = rbd.state.withLock { $0.ip }
        return inspection
    }

    /// The results by UUID; `failedTestFailovers` has libvirt's message for each VM whose test failover has
    /// failed.
    ///
    /// An inspection stays current for as long as `NeedMonitor` finds the same, and none is due.
    func checks(failedTestFailovers: [String: String]) -> [String: DriverChecks.VM] {
        let (findings, dueSince) = shared.withLock { ($0.findings, $0.dueSince) }
        let (compared, ofRBD) = (needMonitor.comparedAt, rbd.state.withLock { $0.obstacles })
        return findings.reduce(into: [:]) { all, item in
            let (uuid, found) = item
            let others = [ofRBD[uuid], failedTestFailovers[uuid].map { .testFailoverFailed(error: $0) }]
            let obstacles = found.obstacles + others.compactMap(\.self)
            func result(_ kinds: [CheckKind?], comparedAt: MonotonicInstant) -> DriverChecks.Dated {
                let obstacle = obstacles.first { kinds.contains($0.check) }
                let otherwise = (kinds == [.disks] ? found.unknown : nil).map(CheckResult.unknown) ?? .passed
                let at = max(found.at, min(comparedAt, dueSince[uuid] ?? comparedAt))
                return DriverChecks.Dated(obstacle.map(CheckResult.failed) ?? otherwise, at: at)
            }
            all[uuid] = DriverChecks.VM(
                definitionHash: found.definitionHash,
                disks: result([.disks], comparedAt: compared.files[found.lane] ?? .distantPast),
                network: result([.network], comparedAt: compared.others),
                start: result([.start, .capacity, nil], comparedAt: compared.others)
            )
        }
    }

    /// By UUID: why this host cannot start the VM's present definition.
    var obstacles: [String: HostObstacle] {
        shared.withLock { shared in
            shared.findings.filter { shared.vms[$0.key]?.definitionHash == $0.value.definitionHash }
                .compactMapValues(\.obstacles.first)
        }
        .merging(rbd.state.withLock { $0.obstacles }) { own, _ in own }
    }

    var volumes: [String: VolumePlace] { shared.withLock { $0.volumes } }
    var hasInspectedAll: Bool {
        shared.withLock {
            $0.changed.isEmpty && ($0.unmanaged.isEmpty || $0.changes.resolved == $0.changes.count)
        } && rbd.state.withLock { $0.hasLookedAtAll }
    }
    func definition(of uuid: String) -> String? { shared.withLock { $0.vms[uuid]?.definition } }
    func plan(of uuid: String) -> FirmwarePlan? { shared.withLock { $0.vms[uuid]?.firmware } }

    func close() {
        prober.close()
        needMonitor.close()
        storage.counters.close()
    }

    func track(_ vms: [TrackedVM], disks: PoolDisks) {
        let waiting = Set(vms.filter(\.isDesiredOn).map(\.uuid)).subtracting(disks.ordered)
        let uuids = Set(vms.map(\.uuid))
        needMonitor.track(uuids, waiting: waiting)
        rbd.keep(uuids)
        storage.track(vms, running: disks.running)
        let changed = shared.withLock { shared in
            shared.knowledge.pool = disks
            let former = exchange(&shared.knowledge.vms, with: Dictionary(vms.map { ($0.uuid, $0) }) { $1 })
            let changed = vms.filter { former[$0.uuid] != $0 }
            for vm in changed {
                shared.changed.insert(vm.uuid)
                shared.changes.count += 1
                guard former[vm.uuid]?.definition != vm.definition else { continue }
                shared.unregistered.insert(vm.uuid)
                shared.lanes[vm.uuid] = DiskImages.lane(of: vm.storages)
            }

            for uuid in former.keys where shared.vms[uuid] == nil {
                shared.knowledge.register.paths[uuid] = nil
                shared.knowledge.register.set([], of: uuid)
                shared.inspection.record(uuid, homes: nil, isSaved: false)
                shared.inspection.record(uuid, Mobility())
                shared.inspection.set(changingImage: nil, of: uuid)
                shared.inspection.record(uuid, conditions: [])
                shared.findings[uuid] = nil
                shared.lanes[uuid] = nil
                storage.counters.release(uuid)
                shared.dueSince[uuid] = nil
                shared.changed.remove(uuid)
                for path in shared.files.removeValue(forKey: uuid) ?? [] {
                    shared.inspection.firmware[path] = nil
                }
            }
            shared.reportRawFiles()
            precondition(shared.findings.keys.allSatisfy(uuids.contains), "only tracked VMs have results")
            return changed
        }
        prober.track(shared.withLock { $0.subjects })
        // VMs that should run come first.
        prober.hurry(changed.filter(\.isDesiredOn).map { .vm(uuid: $0.uuid) })
        prober.hurry(changed.map { .vm(uuid: $0.uuid) } + [.unmanagedGuests], isUrgent: false)
    }

    func track(processors: [String: String]) {
        let former = shared.withLock { exchange(&$0.processors, with: processors) }
        for uuid in Set(former.keys).union(processors.keys) where former[uuid] != processors[uuid] {
            checkAgain(uuid)
        }
    }

    func track(ownDomains: [String: [String]]) {
        let former = shared.withLock { exchange(&$0.ownDomains, with: ownDomains) }
        guard former != ownDomains else { return }
        for uuid in former.keys where ownDomains[uuid] == nil {
            record(localDisks: [:], of: uuid)
            record(rawFiles: [], of: uuid)
        }
        prober.track(shared.withLock { $0.subjects })
        prober.hurry(ownDomains.filter { former[$0] != $1 }.map { .ownDomain(uuid: $0.key) }, isUrgent: false)
    }

    private func findLocalDisks(of uuid: String, _ connection: LibvirtConnection) {
        let texts = shared.withLock { $0.ownDomains[uuid] ?? [] }
        // Limit the time, so that the dead file server of a domain outside the pool stops no inspections.
        let found = BoundedCall.within(Inspector.registerTimeout) {
            texts.compactMap { try? DomainXML($0) }.reduce(into: [String: DiskHomes.File]()) {
                found,
                domain in
                found.merge(StartChecks(domain: domain, connection: connection).placed.local) { $1 }
            }
        }
        record(localDisks: found ?? [:], of: uuid)
        guard found != nil else { return }
        let raw = BoundedCall.within(Inspector.registerTimeout) {
            texts.compactMap { try? DomainXML($0) }.flatMap {
                $0.diskPaths(volumes: StartChecks(domain: $0, connection: connection).volumes())
            }.filter { $0.isRaw && $0.path.hasPrefix("/") }.map {
                // The real path of a device differs between hosts.
                (try? FileStatus.of($0.path))?.kind == .regular ? Directory.resolved($0.path) : $0.path
            }
        }
        record(rawFiles: raw ?? [], of: uuid)
    }

    private func record(rawFiles: [String], of uuid: String) {
        shared.withLock { shared in
            shared.rawFiles[uuid] = shared.ownDomains[uuid] == nil ? nil : Set(rawFiles).sorted()
            shared.reportRawFiles()
        }
    }

    private func record(localDisks: [String: DiskHomes.File], of uuid: String) {
        shared.withLock { shared in
            let own = localDisks.isEmpty || shared.ownDomains[uuid] == nil ? nil : localDisks
            guard own != shared.localDisks[uuid] else { return }
            shared.localDisks[uuid] = own
            let all = Dictionary(shared.localDisks.values.joined().map { ($0, $1) }) { $1 }
            shared.inspection.localDisks = all.isEmpty ? nil : all
        }
    }

    func track(unmanaged: [String: DomainTexts]) {
        shared.withLock {
            $0.unmanaged = unmanaged
            $0.changes.count += 1
        }
        prober.hurry([.unmanagedGuests])
    }

    func aliases(ofUnmanaged uuid: String) -> [String: GuestNeeds.DiskUse] {
        shared.withLock { $0.aliases[uuid] ?? [:] }
    }

    /// Resolves the disk paths of unmanaged guests; only this host can tell where they lead.
    private func resolveUnmanaged(_ connection: LibvirtConnection) {
        let (domains, changes) = shared.withLock { ($0.unmanaged, $0.changes) }
        guard changes.resolved != changes.count, !domains.isEmpty else { return }
        let register = knowledge(connection).register
        let aliases = BoundedCall.within(Inspector.registerTimeout) {
            domains.compactMapValues { texts -> [String: GuestNeeds.DiskUse]? in
                guard let domain = try? DomainXML(texts.state) else { return nil }
                let files =
                    StartChecks(domain: domain, connection: connection).placed.files
                    + (texts.open?.unlisted ?? [:]).compactMap { DiskFile($0, use: $1) }
                let uses = register.sharers(of: files, besides: domain.uuid).map {
                    ($0.other.name, $0.own.use)
                }
                return Dictionary(uses) { $0 == .write ? $0 : $1 }
            }
        }
        shared.withLock {
            $0.aliases = aliases ?? $0.aliases
            $0.changes.resolved = changes.count
        }
    }

    func checkAgain(_ uuid: String) {
        let now = BootClock().now()
        shared.withLock { if $0.vms[uuid] != nil { $0.dueSince[uuid] = $0.dueSince[uuid] ?? now } }
        prober.hurry([.vm(uuid: uuid)])
    }

    /// What this host knows about the disks of every tracked VM, inspected or not.
    ///
    /// It may block for some seconds. If storage hangs, some VMs are known by their paths only.
    /// Without a connection, volumes have the paths of earlier inspections.
    func knowledge(_ connection: LibvirtConnection?) -> DiskKnowledge {
        registering.withLock { _ in
            // More VMs can be tracked while some are being registered.
            while true {
                let (knowledge, new) = shared.withLock { shared in
                    let uuids = exchange(&shared.unregistered, with: [])
                    // The VMs that may be writing come first.
                    let first = uuids.intersection(shared.knowledge.pool.ordered)
                    return (
                        shared.knowledge,
                        (Array(first) + uuids.subtracting(first)).compactMap { shared.vms[$0] }
                    )
                }
                guard !new.isEmpty else { return knowledge }
                register(new, connection)
            }
        }
    }

    private func register(_ vms: [TrackedVM], _ connection: LibvirtConnection?) {
        let parsed = vms.map { ($0, try? DomainXML($0.definition)) }
        for (vm, domain) in parsed {
            let paths = domain?.diskPaths(volumes: [:]) ?? []
            shared.withLock { $0.register(vm, paths: paths, files: nil) }
        }
        _ = BoundedCall.within(Inspector.registerTimeout) { [self] in
            for case (let vm, let domain?) in parsed {
                let volumes =
                    connection.map { StartChecks(domain: domain, connection: $0).volumes() } ?? self.volumes
                let paths = domain.diskPaths(volumes: volumes)
                let files = PlacedDisks(domain, volumes: volumes).files(of: vm)
                shared.withLock { $0.register(vm, paths: paths, files: files) }
            }
        }
    }

    /// A volume keeps its last target, because libvirt stops a storage pool that it cannot refresh.
    private func record(_ volumes: [String: VolumePlace]) {
        shared.withLock {
            $0.volumes.merge(volumes) { old, new in
                new.isListed ? new : VolumePlace(target: old.target, isListed: false)
            }
        }
    }

    private func mobility(of uuid: String, _ checks: StartChecks) -> Mobility {
        guard let snapshot = monitor.snapshot, let name = snapshot.domain(uuid)?.name else {
            let processor = shared.withLock { $0.processors[uuid] }
            return Mobility(refusal: processor.flatMap(checks.refusal(ofProcessor:)))
        }
        return Mobility(
            migrationObstacle: runDirectory.flatMap { checks.tpmObstacle(statusFile: "\($0)/\(name).xml") }
                ?? checks.virtiofsObstacle,
            processor: checks.chosenProcessor(state: snapshot.texts[uuid]?.state)
        )
    }

    private func obstacles(
        to vm: TrackedVM,
        _ recorded: DomainXML,
        runsHere: Bool,
        storageNeeds: [HostNeed],
        _ connection: LibvirtConnection
    )
        -> [HostObstacle]
    {
        let domain: DomainXML
        do throws(DomainXMLError) { domain = try recorded.replacingDevices(vm.deviceMap) } catch {
            return [.definitionRefused(error: error.description)]
        }
        let checks = StartChecks(
            domain: vm.hookProvidesDisks ? domain.withoutHostDisks : domain,
            connection: connection
        )
        var needs = checks.domain.hostNeeds + (runsHere ? [] : checks.fileNeeds) + storageNeeds
        if vm.hookProvidesDisks { needs += domain.secrets.map(HostNeed.secret) }
        needs += checks.placed.all.filter(\.disk.isWritable).map { .overlays(of: $0.path) }
        let unmet = needMonitor.obstacles(among: needs, of: vm, connection)
        var knowledge = knowledge(connection)
        knowledge.overlays = needMonitor.probe(connection).overlays
        return checks.obstacles(runsHere: runsHere, unmet: unmet, knowledge)
    }

    /// Returns when the VM is due again; a VM that is off and fit is inspected only when it changes.
    func inspect(_ vm: TrackedVM, _ connection: LibvirtConnection) -> TimeSpan? {
        let begun = BootClock().now()
        let domain = try? DomainXML(vm.definition)
        let runsHere = monitor.snapshot?.domain(vm.uuid) != nil
        let checks = domain.map { StartChecks(domain: $0, connection: connection) }
        let volumes = checks?.volumes() ?? [:]
        // Noted first, because the other checks read the disks and may hang.
        record(volumes)
        rbd.track(vm, disks: checks?.rbdDisks ?? [])
        let placed = checks?.placed
        let needs = placed.map { storage.needs(of: vm, $0, runsHere: runsHere) } ?? []
        var obstacles =
            domain.map { self.obstacles(to: vm, $0, runsHere: runsHere, storageNeeds: needs, connection) }
            ?? [.definitionRefused(error: "it cannot be read")]
        let files = placed?.files(of: vm) ?? []
        var (stored, homes) =
            checks.map { storage.inspect(vm, $0, snapshot: monitor.snapshot) } ?? (.passed, nil)
        // An image that changes is a fact about the VM, and says nothing against this host.
        var changing: String?
        if case .changingImage(let disk) = stored.obstacle {
            // Another file at that path may well change; it must not keep the VM down on other hosts.
            if !obstacles.contains(where: { $0.check == .disks }) { changing = disk }
            stored = .unknown(.pending)
        }
        // Another file at the path explains itself better than its counter, but only the emulator shows one.
        if let obstacle = stored.obstacle { obstacles.insert(obstacle, at: runsHere ? 0 : obstacles.count) }
        let unknown: UnknownCause? = if case .unknown(let cause) = stored { cause } else { nil }
        let lane = needMonitor.lane(of: vm.uuid) ?? ""
        let isSaved = !runsHere && connection.hasManagedSave(vm.uuid)
        let serials =
            domain?.firmwareFiles(vm.firmware, ownStore: ownStore).map { ($0.path, $0.bestSerial) } ?? []

        let mobility = checks.flatMap { runsHere || obstacles.isEmpty ? self.mobility(of: vm.uuid, $0) : nil }
        let isFit =
            obstacles.isEmpty && !isSaved && (vm.hookProvidesDisks || volumes.values.allSatisfy(\.isListed))
            && serials.allSatisfy { $1 >= vm.firmware.serials[$0] ?? 0 }
        let conditions = files.filter { $0.use != .read }.compactMap {
            DiskPlace($0.path)?.condition(named: $0.name, vm: vm.name)
        }
        shared.withLock { shared in
            guard shared.vms[vm.uuid] == vm else { return }

            shared.register(vm, paths: domain?.diskPaths(volumes: volumes) ?? [], files: files)
            shared.inspection.record(vm.uuid, homes: homes, isSaved: isSaved)
            shared.inspection.record(vm.uuid, mobility ?? Mobility())
            shared.inspection.set(changingImage: changing, of: vm.uuid)
            shared.findings[vm.uuid] = Findings(
                definitionHash: vm.definitionHash,
                obstacles: obstacles,
                unknown: unknown,
                lane: lane,
                at: begun
            )
            shared.lanes[vm.uuid] = lane
            if shared.dueSince[vm.uuid] ?? begun <= begun { shared.dueSince[vm.uuid] = nil }
            for path in shared.files.updateValue(serials.map(\.0), forKey: vm.uuid) ?? [] {
                shared.inspection.firmware[path] = nil
            }
            for (path, serial) in serials where serial > 0 { shared.inspection.firmware[path] = serial }
            shared.changed.remove(vm.uuid)
            shared.inspection.record(vm.uuid, conditions: conditions)
        }
        guard changing == nil else { return .seconds(1) }
        guard vm.isDesiredOn else { return isFit ? nil : Inspector.interval }
        return isFit ? Inspector.interval : Inspector.retryInterval
    }
}

extension DomainXML {
    /// The domain without the disks that are files, devices or volumes of its host.
    fileprivate var withoutHostDisks: DomainXML {
        var tree = tree
        tree["devices"]?.children.removeAll {
            $0.name == "disk" && (DomainDisk($0).path != nil || DomainDisk($0).volume != nil)
        }
        return (try? DomainXML(tree.document)) ?? self
    }

    fileprivate func diskPaths(volumes: [String: VolumePlace]) -> [(path: String, isRaw: Bool)] {
        disks.flatMap(\.layers).compactMap { disk in
            (disk.path ?? disk.identity.flatMap { volumes[$0]?.target }).map { ($0, disk.format != "qcow2") }
        } + (firmware + sharedData).map { ($0, true) }
    }
}

/// What this host knows about the migration of one VM.
private struct Mobility {
    /// Why the VM cannot leave this host.
    var migrationObstacle: MigrationObstacle?
    /// The processor that libvirt has chosen for the VM here.
    var processor: String?
    /// Why the VM cannot come to this host.
    var refusal: HostObstacle?
}

extension Inspection {
    fileprivate mutating func record(_ uuid: String, _ mobility: Mobility) {
        func setting<Value>(_ reason: Value?, in reasons: [String: Value]?) -> [String: Value]? {
            var all = reasons ?? [:]
            all[uuid] = reason
            return all.isEmpty ? nil : all
        }
        unmovable = setting(mobility.migrationObstacle, in: unmovable)
        unreceivable = setting(mobility.refusal, in: unreceivable)
        var all = (processors ?? [:]).mapValues { $0.filter { $0 != uuid } }.filter { !$0.value.isEmpty }
        if let text = mobility.processor { all[text] = ((all[text] ?? []) + [uuid]).sorted() }
        processors = all.isEmpty ? nil : all
    }

    fileprivate mutating func set(changingImage disk: String?, of uuid: String) {
        var all = changingImages ?? [:]
        all[uuid] = disk
        changingImages = all.isEmpty ? nil : all
    }

    fileprivate mutating func record(_ uuid: String, conditions own: [Condition]) {
        var all = conditions ?? [:]
        all[uuid] = own.isEmpty ? nil : own
        conditions = all.isEmpty ? nil : all
    }

    fileprivate mutating func record(_ uuid: String, homes own: DiskHomes?, isSaved: Bool) {
        var all = homes ?? [:]
        all[uuid] = own
        homes = all.isEmpty ? nil : all
        let uuids = (saved ?? []).filter { $0 != uuid } + (isSaved ? [uuid] : [])
        saved = uuids.isEmpty ? nil : uuids.sorted()
    }
}
