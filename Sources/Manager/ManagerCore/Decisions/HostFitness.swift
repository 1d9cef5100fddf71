import FailoverPlanner
import ManagerAPI

/// Which hosts could run which VM, whatever memory they have.
struct HostFitness {
    private let facts: [HostFacts?]
    /// By row, what a host does not have and another one has.
    ///
    /// If every reporting host lacks something, the probe is assumed to be wrong and the gap is ignored.
    private let gaps: [HostGaps]
    let inspections: [Inspection?]

    /// Uses the newest reports, including those of dead hosts, so what only a dead host had counts as
    /// missing.
    init(_ reports: [Int: AgentReport], hostCount: Int) {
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
    }

    /// Why a VM with these needs cannot run on `host`, ignoring memory; nil if it can.
    func objection(_ needs: GuestNeeds?, on host: Int) -> String? {
        guard let needs, let facts = facts[host] else { return nil }
        if let has = facts.cpuCount, let count = needs.cpuCount, count > has {
            return HostFilter.fewCPUs(has, count)
        }
        let gaps = gaps[host]
        if let lack = needs.storages.first(where: gaps.storages.contains) {
            return HostFilter.noStorage(lack)
        }
        if let lack = needs.networks.first(where: gaps.networks.contains) {
            return HostFilter.noNetwork(lack)
        }
        if let model = needs.cpuModel, gaps.cpuModels.contains(model) { return HostFilter.noModel(model) }
        return nil
    }

    /// Why `host` must not start the VM, ignoring memory; nil if it may.
    func objection(to vm: VMEntry, on host: Int) -> String? {
        objection(vm.needs, on: host) ?? firmwareObjection(vm, on: host)
    }

    /// Why the driver of `host` expects a start to fail.
    func warning(_ vm: VMEntry, on host: Int) -> String? {
        vm.uuid.flatMap { inspections[host]?.obstacles[$0] } ?? secretWarning(vm, on: host)
    }

    /// Why the driver of `host` expects a migration of the running VM to fail.
    func arrivalWarning(_ vm: VMEntry, on host: Int) -> String? {
        guard vm.startOrders.first?.isRunning == true else { return nil }
        return vm.uuid.flatMap { inspections[host]?.unreceivable?[$0] } ?? versionWarning(vm, on: host)
    }

    /// The objection, or else the warning.
    func obstacle(_ vm: VMEntry, on host: Int) -> String? {
        objection(to: vm, on: host) ?? warning(vm, on: host)
    }

    func firmwareObjection(_ vm: VMEntry, on host: Int) -> String? {
        guard vm.overrides?.acceptsStaleFirmware != true else { return nil }
        let stale = vm.needs?.firmware?.first {
            (inspections[host]?.firmware[$0] ?? 0) < (vm.firmwareSerials?[$0] ?? 0)
        }
        return stale.map {
            "does not have the current UEFI variables or TPM state (\($0)); share that place, or set the pool's"
                + " guest-state-directory"
        }
    }

    /// The newest serial of a firmware file that any host has reported.
    func newestSerial(of path: String) -> Int? { inspections.compactMap { $0?.firmware[path] }.max() }

    /// How many processors a host has; nil when it does not say.
    func cpuCount(of host: Int) -> Int? { facts[host]?.cpuCount }

    /// What a host does not have and another one has.
    func gaps(of host: Int) -> HostGaps { gaps[host] }
}
