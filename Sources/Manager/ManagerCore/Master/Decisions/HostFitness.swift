import DaemonAPI
import FailoverPlanner
import Health
import ManagerAPI

/// The one verdict on whether a VM can run on a host, whatever memory the host has.
///
/// Plans, reports, alerts and the master all ask `obstacle`. `PlacementRules.conflict` adds what other VMs
/// rule out.
struct HostFitness {
    private let facts: [HostFacts?]
    /// By row, what a host does not have and another one has.
    ///
    /// If every reporting host lacks something, the probe is assumed to be wrong and the gap is ignored.
    private let gaps: [HostGaps]
    let inspections: [Inspection?]
    /// The row of the host that alone serves the statefile or an entry of `GuestNeeds.storages`.
    private var servers: [String: Int] = [:]
    /// By path.
    private var mirrors: [String: MirrorStatus] = [:]
    /// The hosts' names by row.
    let hosts: [String]
    private(set) var rules = PlacementRules()
    private(set) var settings = RecordSettings()
    /// The VMs that are bound to a host and must run together with others, by name.
    private(set) var boundMates: [String: VMEntry] = [:]

    /// Uses the newest reports, including those of dead hosts, so what only a dead host had counts as
    /// missing.
    ///
    /// Only what `living` hosts say of servers counts.
    init(_ reports: [Int: ManagerReport], hosts: [String], record: PoolRecord, living: Set<Int> = []) {
        let hostCount = hosts.count
        self.hosts = hosts
        facts = (0..<hostCount).map { reports[$0]?.facts }
        inspections = (0..<hostCount).map { reports[$0]?.hypervisor?.inspection }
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
        follow(record)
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
        vm.diskHomes?.files.filter { name, file in
            file.localDevice != nil && vm.needs?.disks?[name] != nil && !others.isEmpty
                && others.allSatisfy {
                    gaps[$0].storages.contains(name) || inspections[$0]?.localDisks?[name] ?? file != file
                }
        }.keys.min()
    }

    /// Takes the rules and settings of a changed record.
    mutating func follow(_ record: PoolRecord) {
        settings = record.settings
        rules = PlacementRules(
            record.placementRules + countedRules(record),
            hosts: hosts,
            racks: hosts.map { record.settings.hosts?[$0]?.rack }
        )
        boundMates = [:]
        for vm in record.vms
        where vm.agileObstacle != nil && vm.isWantedOn && rules.group(of: vm.name).count > 1 {
            boundMates[vm.name] = vm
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

    /// Why a VM with these needs cannot run on `host`, ignoring memory; nil if it can.
    func gap(_ needs: GuestNeeds?, on host: Int) -> String? {
        guard let needs, facts[host] != nil else { return nil }
        if let capacities = inspections[host]?.capacities,
            let (name, amount) = needs.amounts.filter({ $0.value > capacities[$0.key] ?? .max }).min(by: <)
        {
            return "has too few \(name): \(capacities[name] ?? 0), and \(amount) are needed"
        }
        let gaps = gaps[host]
        if let missing = needs.storages.first(where: gaps.storages.contains) {
            return HostFilter.noStorage(missing)
        }
        if let missing = needs.networks.first(where: gaps.networks.contains) {
            return HostFilter.noNetwork(missing)
        }
        if let model = needs.cpuModel, gaps.cpuModels.contains(model) { return HostFilter.noModel(model) }
        return nil
    }

    /// Why `host` must not start the VM, ignoring memory; nil if it may.
    func refusal(of vm: VMEntry, on host: Int) -> String? {
        restriction(of: vm, on: host) ?? firmwareObstacle(vm, on: host)
            ?? mirrors(of: vm).lazy.compactMap { $0.obstacle(on: hosts[host]) }.first
    }

    /// Why the checks of `host` expect a start to fail.
    func warning(_ vm: VMEntry, on host: Int) -> String? {
        if facts[host]?.conditions?.contains(where: { $0.code == .systemDiskFailed }) == true {
            return "cannot write to its system disk"
        }
        return gap(vm.needs, on: host) ?? inspections[host]?.obstacles[vm.definitionHash]
            ?? secretWarning(vm, on: host)
    }

    /// Why the driver of `host` expects a migration of the running VM to fail.
    func arrivalWarning(_ vm: VMEntry, on host: Int) -> String? {
        guard vm.startOrders.first?.isRunning == true else { return nil }
        return inspections[host]?.unreceivable?[vm.uuid] ?? versionWarning(vm, on: host)
    }

    /// The refusal, or else the warning.
    func obstacle(_ vm: VMEntry, on host: Int) -> String? {
        refusal(of: vm, on: host) ?? warning(vm, on: host)
    }

    func firmwareObstacle(_ vm: VMEntry, on host: Int) -> String? {
        guard vm.overrides?.acceptsStaleFirmware != true else { return nil }
        let stale = vm.needs?.firmware?.first {
            (inspections[host]?.firmware[$0] ?? 0) < (vm.firmwareSerials?[$0] ?? 0)
        }
        return stale.map { path in
            let advice =
                settings.guestStateDirectory.map {
                    "if that lasts, check that every host mounts \($0), the guest-state-directory"
                }
                ?? "share that place, or set the pool's guest-state-directory"
            return "does not have the current UEFI variables or TPM state (\(path)); \(advice)"
        }
    }

    /// The newest serial of a firmware file that any host has reported.
    func newestSerial(of path: String) -> Int? { inspections.compactMap { $0?.firmware[path] }.max() }

    /// The VM's network that has lost its cable on `host`; nil if none has.
    func deadUplink(of vm: VMEntry, on host: Int) -> String? {
        guard inspections.indices.contains(host) else { return nil }
        return inspections[host]?.deadUplinks?.first { vm.needs?.networks.contains($0) == true }
    }
}
