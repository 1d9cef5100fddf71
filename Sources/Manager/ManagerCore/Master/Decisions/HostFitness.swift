import DaemonAPI
import FailoverPlanner
import Health
import ManagerAPI
import PoolModel

/// The one verdict on whether a VM can run on a host, whatever memory the host has.
///
/// Plans, reports, alerts and the master all ask `obstacle`, so `holdfast why` and a real failover agree.
/// `PlacementRules.conflict` adds what other VMs rule out, and `FailoverPlanner` the memory.
///
/// Each `RecordTransaction` makes one from the hosts' reports, and updates it when the record's rules or
/// settings change. It has no other state. A check that is unknown is no obstacle: it only ranks the host
/// lower.
struct HostFitness {
    private let facts: [HostFacts?]
    /// By row, what a host does not have and another one has.
    ///
    /// If every reporting host lacks something, the probe is assumed to be wrong and the gap is ignored.
    private let gaps: [HostGaps]
    let inspections: [Inspection?]
    let standbys: [StandbyReport?]
    /// The rows of the view's members.
    let members: Set<Int>
    let mutation: Mutation
    /// The row of the host that alone serves the statefile or an entry of `GuestNeeds.storages`.
    private var servers: [String: Int] = [:]
    /// By path.
    private var mirrors: [String: MirrorStatus] = [:]
    /// The hosts' names by row.
    let hosts: [String]
    private(set) var rules = PlacementRules()
    private(set) var settings = RecordSettings()
    /// The VMs that are bound to a host and must run together with others, by name.
    private(set) var boundColocatedVMs: [String: VMEntry] = [:]

    /// Uses the newest reports, including those of dead hosts, so what only a dead host had counts as
    /// missing.
    ///
    /// Only what `living` hosts say of servers counts.
    init(
        _ reports: [Int: ManagerReport],
        hosts: [String],
        record: PoolRecord,
        living: Set<Int> = [],
        members: Set<Int> = [],
        mutation: Mutation = Mutation()
    ) {
        self.members = members
        self.mutation = mutation
        let hostCount = hosts.count
        self.hosts = hosts
        facts = (0..<hostCount).map { reports[$0]?.facts }
        inspections = (0..<hostCount).map { reports[$0]?.hypervisor?.inspection }
        standbys = (0..<hostCount).map { reports[$0]?.hypervisor?.standby }
        var nowhere: HostGaps?
        for gaps in facts.compactMap({ $0?.gaps }) {
            guard let common = nowhere else {
                nowhere = gaps
                continue
            }
            var next = HostGaps()
            next.storages = common.storages.filter(gaps.storages.contains)
            next.networks = common.networks.filter(gaps.networks.contains)
            next.cpuModels = common.cpuModels.filter(gaps.cpuModels.contains)
            nowhere = next
        }
        gaps = facts.map { facts in
            guard var gaps = facts?.gaps, let nowhere else { return HostGaps() }
            gaps.storages.removeAll(where: nowhere.storages.contains)
            gaps.networks.removeAll(where: nowhere.networks.contains)
            gaps.cpuModels.removeAll(where: nowhere.cpuModels.contains)
            return gaps
        }
        for (row, places) in living.sorted().compactMap({ reports[$0]?.facts?.servedBy }).joined()
        where row < hostCount && hosts.count(where: { !$0.isEmpty }) > 1 {
            for place in places { servers[place] = row }
        }
        for mirror in record.mirrors ?? [] {
            mirrors[mirror.path] = MirrorStatus(mirror, reports: reports, hosts: hosts)
        }
        update(record)
    }

    func mirrors(of vm: VMEntry) -> [MirrorStatus] {
        mirrors.isEmpty ? [] : vm.disksInUse.compactMap { mirrors[$0] }
    }

    /// The host of the pool whose death takes the statefile with it.
    var statefileServer: Int? { servers[StorageServerName.statefile] }

    /// The hosts of the pool whose death takes a disk of the VM with it.
    func diskServers(of vm: VMEntry) -> [Int] {
        servers.isEmpty ? [] : vm.disksInUse.compactMap { servers[$0] }.uniqued
    }

    /// A file of the VM on a local file system that none of `others` reaches; nil if it has none.
    func localDisk(of vm: VMEntry, unknownTo others: [Int]) -> String? {
        vm.storage.homes?.files.filter { name, file in
            file.localDevice != nil && vm.needs?.disks?[name] != nil && !others.isEmpty
                && others.allSatisfy {
                    gaps[$0].storages.contains(name) || inspections[$0]?.localDisks?[name] ?? file != file
                }
        }.keys.min()
    }

    /// Takes the rules and settings of a changed record.
    mutating func update(_ record: PoolRecord) {
        settings = record.settings
        rules = PlacementRules(
            record.placementRules + countedRules(record),
            hosts: hosts,
            racks: hosts.map { record.settings.hosts?[$0]?.rack }
        )
        boundColocatedVMs = [:]
        for vm in record.vms
        where vm.agileObstacle != nil && vm.desired.isOn && rules.group(of: vm.name).count > 1 {
            boundColocatedVMs[vm.name] = vm
        }
    }

    /// One rule for each limited resource of the hosts that several VMs need.
    private func countedRules(_ record: PoolRecord) -> [PlacementRule] {
        let names = Set(inspections.flatMap { ($0?.capacities ?? [:]).keys })
        guard !names.isEmpty else { return [] }
        let amounts = record.vms.map { ($0.name, $0.needs?.amounts ?? [:]) }
        return names.sorted().compactMap { name in
            let takers = amounts.compactMap { vm, own in own[name].map { (vm, $0) } }
            var rule = PlacementRule(name, .apart, vms: takers.map(\.0), isRequired: true)
            rule.isClaim = true
            rule.amounts = Dictionary(uniqueKeysWithValues: takers)
            rule.capacities = zip(hosts, inspections).reduce(into: [:]) { $0[$1.0] = $1.1?.capacities?[name] }
            return takers.count > 1 ? rule : nil
        }
    }

    func isHung(_ storage: String, on host: Int) -> Bool { gaps[host].hung?.contains(storage) == true }

    /// Why a VM with these needs cannot run on `host`, ignoring memory; nil if it can.
    func gap(_ needs: GuestNeeds?, on host: Int) -> HostObstacle? {
        guard let needs, facts[host] != nil else { return nil }
        if let capacities = inspections[host]?.capacities,
            let (name, amount) = needs.amounts.filter({ $0.value > capacities[$0.key] ?? .max }).min(by: <)
        {
            return .resource(resource: name, count: capacities[name] ?? 0, needed: amount)
        }
        let gaps = gaps[host]
        if let missing = needs.storages.first(where: gaps.storages.contains) {
            return .missingPath(path: missing)
        }
        if let missing = needs.networks.first(where: gaps.networks.contains) {
            return .missingNetwork(network: missing)
        }
        if let model = needs.cpuModel, gaps.cpuModels.contains(model) { return .cpuModel(model: model) }
        return nil
    }

    /// Why `host` must not start the VM, ignoring memory; nil if it may.
    func refusal(of vm: VMEntry, on host: Int) -> HostObstacle? {
        if let obstacle = restriction(of: vm, on: host) ?? firmwareObstacle(vm, on: host)
            ?? mirrorObstacle(vm, on: host)
        {
            return obstacle
        }
        guard standbys[host]?.exceptions.isEmpty == false, vm.preconditions.overrides?.trustsRecord != true
        else {
            return nil
        }
        return reported(vm, on: host).disks.obstacle.flatMap { $0.isWrongDisk ? $0 : nil }
    }

    /// Why `host` expects a start of this very VM to fail.
    func warning(_ vm: VMEntry, on host: Int) -> HostObstacle? {
        if let obstacle = gap(vm.needs, on: host) { return obstacle }
        if standbys[host]?.exceptions.isEmpty == false, case let results = reported(vm, on: host),
            let obstacle = results.disks.and(results.network).and(results.start).obstacle
        {
            return obstacle
        }
        return commonObstacle(of: vm) ?? secretWarning(vm, on: host)
    }

    /// Why the driver of `host` expects a migration of the running VM to fail.
    func arrivalWarning(_ vm: VMEntry, on host: Int) -> HostObstacle? {
        guard vm.startOrders.first?.isRunning == true else { return nil }
        return inspections[host]?.unreceivable?[vm.uuid] ?? versionWarning(vm, on: host)
            ?? ownerWarning(vm, on: host)
    }

    /// Says that libvirt on `host` would give the VM's images to another user, while the source writes them.
    private func ownerWarning(_ vm: VMEntry, on host: Int) -> HostObstacle? {
        guard let source = vm.startOrders.first.flatMap({ inspections[$0.host]?.emulator }), source.user != 0,
            let own = inspections[host]?.emulator, own.changesOwners, own.user != source.user,
            vm.needs?.writtenDisks.contains(where: {
                $0.hasPrefix("/") ? !$0.hasPrefix("/dev/") : $0.hasPrefix("volume ")
            }) == true
        else { return nil }
        return .otherEmulatorUser(user: own.user, sourceUser: source.user)
    }

    /// The refusal, or else any failed check but that of the capacity.
    func obstacle(_ vm: VMEntry, on host: Int) -> HostObstacle? {
        refusal(of: vm, on: host) ?? warning(vm, on: host) ?? probeObstacle(of: vm, on: host)
    }

    /// Why other VMs keep the VM from `host`.
    func conflict(of vm: VMEntry, on host: Int, _ places: PlacementRules.Places) -> HostObstacle? {
        rules.conflict(of: vm.name, on: HostIndex(host), places)
    }

    func mirrorObstacle(_ vm: VMEntry, on host: Int) -> HostObstacle? {
        mirrors(of: vm).lazy.compactMap { $0.obstacle(on: hosts[host]) }.first
    }

    func mirrorWarning(_ vm: VMEntry, on host: Int) -> HostObstacle? {
        mirrors(of: vm).lazy.compactMap { $0.warning(on: hosts[host]) }.first
    }

    func firmwareObstacle(_ vm: VMEntry, on host: Int) -> HostObstacle? {
        guard vm.preconditions.overrides?.acceptsStaleFirmware != true else { return nil }
        let stale = vm.needs?.firmware?.first {
            (inspections[host]?.firmware[$0] ?? 0) < (vm.storage.firmwareSerials?[$0] ?? 0)
        }
        return stale.map { .staleFirmware(path: $0, directory: settings.guestStateDirectory) }
    }

    /// The newest serial of a firmware file that any host has reported.
    func newestSerial(of path: String) -> Int? { inspections.compactMap { $0?.firmware[path] }.max() }

    /// The VM's network that has lost its cable on `host`; nil if none has.
    func deadUplink(of vm: VMEntry, on host: Int) -> String? {
        guard inspections.indices.contains(host) else { return nil }
        return inspections[host]?.deadUplinks?.first { vm.needs?.networks.contains($0) == true }
    }
}
