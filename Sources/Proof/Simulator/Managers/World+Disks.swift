import ManagerAPI
import ManagerCore
import PoolModel

/// What is true of one VM, and how much of it has reached the statefile.
struct VMTruth {
    /// The generation of the disk with its newest data, and the highest one that was made.
    var disk = 0
    var diskCount = 0
    /// The disks that `vm move-disk` has left, until the guest writes again.
    var equalDisks: Set<Int> = []
    /// Stands for the time at which its disk was last written.
    var runCount: Int64 = 0
    var newestVersion = 0
    /// The version of the definition that it last booted with.
    var bootedVersion = 0
    /// The VM's definition while the VM runs outside the pool.
    var outside: SimulatedDefinition?
    /// When the VM left the pool, in nanoseconds of the world.
    var leftAt: Int64 = 0
    /// The VM was released, so the operator leaves it alone from then on.
    var isReleased = false

    /// An operator has worked on the VM by hand.
    var isTouched = false
    /// The hypervisor that ran the VM last; nil once that boot is over.
    weak var witness: SimulatedHypervisor?
    /// The operator is going to give the VM a new disk, once it is off.
    var wantsNewDisk = false
    /// The incarnations of the hosts on which the operator has replaced the disk, until the VM runs again.
    var awaited: [(host: SimulatedHost, number: IncarnationNumber)] = []
    var isDepartureReported = false
    /// The disks that a report has shown while the guest had them open.
    var seenDisks: Set<Int> = [0]
    var reportedVersions: Set<Int> = [0]

    func hasData(on other: Int) -> Bool { other == disk || equalDisks.contains(other) }
}

struct VMTruths {
    var byName: [String: VMTruth] = [:]

    subscript(name: String) -> VMTruth {
        get { byName[name] ?? VMTruth() }
        set { byName[name] = newValue }
    }
}

/// The checks for a second writer outside the pool, an old disk and a lost definition.
///
/// The checks ignore one thing, which docs/reference/assumptions.md states: a change of which every trace is
/// lost before a manager could report it. The swarm counts those seeds as `unseen`.
extension World {
    func checkDisk(of definition: SimulatedDefinition, on host: SimulatedHost, isBoot: Bool, _ what: String) {
        var known = truth[definition.original]
        defer { truth[definition.original] = known }
        let witness = known.witness.flatMap {
            $0.host.hypervisor === $0 && !isCertified($0.host) ? $0.host : nil
        }
        if known.outside.take() != nil {
            if known.isDepartureReported || witness != nil {
                broken("TWICE", "\(what), and runs outside the pool")
            }
            mark(.unseen)
        }
        guard !definition.isClone else { return }
        if !known.hasData(on: definition.disk) {
            let isStored = witness?.libvirt.definitions[definition.name]?.disk == known.disk
            let isKept =
                !known.awaited.isEmpty && !known.isReleased
                && known.awaited.allSatisfy { $0.number == $1 && $0.phase == .member && !isCertified($0) }
            if known.seenDisks.isSuperset(of: [known.disk, definition.disk]) || isStored && witness === host
                || isKept
            {
                broken(
                    "OLD-DISK",
                    "\(what) from disk \(definition.disk), and its data is on disk \(known.disk)"
                )
            }
            mark(.unseen)
        }
        if isBoot, definition.version < known.bootedVersion {
            broken("OUTDATED", "\(what) from an older definition than the one that it last ran with")
        }
        if isBoot, requests.override == nil { known.bootedVersion = definition.version }
        (known.equalDisks, known.runCount) = ([], known.runCount + 1)
        (known.disk, known.witness, known.awaited) = (definition.disk, host.hypervisor, [])
    }

    private func isCertified(_ host: SimulatedHost) -> Bool {
        host.run?.isFencing == true || !isInstalled(host) || oracle.claimedDead[host.index.row]
            // Only an isolated host is still a member after its certificate.
            || host.phase == .member
                && certificates.contains { $0.host == host.index && $0.number == host.number }
    }

    /// Notes what a write has told the pool.
    func recordReported(_ payload: RecordPayload, by host: SimulatedHost) {
        guard let report = payload.report.hypervisor, truth.byName.values.contains(where: \.isTouched) else {
            return
        }
        let changes = report.homes?.changes ?? []
        var texts = (report.edits + report.drifts.compactMap(\.definition)).map(\.text)
        for case .arrival(_, let definition, _) in changes.map(\.kind) { texts.append(definition.text) }
        let definitions = texts.map(SimulatedDefinition.init)
        for definition in definitions { truth[definition.name].reportedVersions.insert(definition.version) }
        guard !isCertified(host) else { return }
        if let forced = requests.override, forced.host === host, payload.report.runs(forced.name) {
            requests.override = nil
        }
        let written = (report.edits + report.drifts.compactMap(\.definition)).flatMap {
            $0.diskTrail?.written ?? []
        }
        let candidates = report.drifts.flatMap(\.holds).flatMap(\.candidates)
        for domain in host.hypervisor?.running ?? [] {
            let (name, disk) = (domain.guest.name, domain.definition.disk)
            if definitions.contains(where: { $0.name == name && $0.disk == disk }) {
                truth[name].seenDisks.insert(disk)
            }
            if let unlisted = domain.unlistedDisk, written.contains(domain.definition.diskName(unlisted)) {
                truth[name].seenDisks.insert(unlisted)
            }
            if let target = domain.mirror, candidates.contains(domain.definition.diskName(target)) {
                truth[name].seenDisks.insert(target)
            }
        }
        for (name, known) in truth.byName where known.outside != nil && known.witness === host.hypervisor {
            let isLater = payload.report.beatWallSeconds ?? 0 > known.leftAt / 1_000_000_000
            if isLater, host.hypervisor != nil, report.homes?.claims == nil {
                truth[name].isDepartureReported = true
            }
        }
    }

    /// A record area is destroyed, so the pool may know only what the newest record that is left has.
    func loseReports() {
        guard let record = newestRecord else { return }
        for (name, known) in truth.byName where known.isTouched {
            let vm = record.vm(name)
            let recorded = SimulatedDefinition(vm.flatMap(record.definition(of:)) ?? name)
            truth[name].seenDisks = known.seenDisks.filter { $0 <= recorded.disk }
            truth[name].bootedVersion = min(known.bootedVersion, recorded.version)
            if vm?.hasLeft != true { truth[name].isDepartureReported = false }
        }
    }

    /// A manager has removed a definition; it may do so to make room for the VM itself.
    func checkRemoval(of copy: SimulatedDefinition, on host: SimulatedHost) {
        let known = truth[copy.name]
        guard known.isTouched, !known.isReleased, copy.version == known.newestVersion,
            copy.disk == known.disk,
            !known.reportedVersions.contains(copy.version),
            host.hypervisor?.ordered.contains(copy.name) != true,
            newestRecord?.vm(copy.name)?.startOrders.contains(where: { $0.host == host.index.row }) != true,
            !hosts.contains(where: { $0.libvirt.definitions[copy.name] == copy })
        else { return }
        broken("LOST", "\(host.index) removes the newest definition of \(copy.name), which nobody else has")
    }

    /// A manager takes a VM for deleted, and releases it.
    func checkDeletion(of name: String) {
        if let host = hosts.first(where: { isInstalled($0) && $0.libvirt.definitions[name] != nil }) {
            broken("LOST", "\(name) is released as deleted, although it has moved to \(host.index)")
        }
        truth[name].isReleased = true
    }
}
