import DaemonAPI
import FailoverPlanner
import ManagerAPI
import PoolModel

/// The next pool record, while the master decides what it will be.
///
/// `RestartDecider.decide` makes one from a `DecisionInput`, on the manager's main thread, and drops it after
/// that decision. Each change is applied to a copy at once, so that later steps see it. Nothing takes effect
/// until that copy is on the statefile. Reports and forecasts make transactions too, on other threads, to ask
/// the same questions; they discard the result.
///
/// `input` and `evidence` never change, so all steps of one decision see the same pool. `fitness` follows the
/// record's rules and settings. A VM gets a start order only while it has none, and a second one only for a
/// migration.
///
/// Each extension has the rules of one subject, such as homes, disks or mirrors.
struct RecordTransaction {
    let input: DecisionInput
    let evidence: Evidence
    private(set) var fitness: HostFitness
    var record: PoolRecord
    private(set) var changes: [RecordChange] = []

    /// The migrations that were under way when the transaction began, and those that it has begun.
    private(set) var arrivals: [(vm: String, host: Int)] = []

    init(_ input: DecisionInput) {
        self.input = input
        evidence = Evidence(liveset: input.liveset, reports: input.reports, mutation: input.mutation)
        fitness = HostFitness(
            input.reports,
            hosts: input.liveset.hosts,
            record: input.record,
            living: input.liveset.liveset,
            members: Set(input.liveset.members.keys),
            mutation: input.mutation
        )
        record = input.record
        record.version = input.record.version.next
        for index in record.vms.indices where record.vms[index].startOrders.count > 1 {
            arrivals.append((record.vms[index].name, record.vms[index].startOrders[1].host))
        }
    }

    var isActive: Bool {
        switch input.liveset.poolState {
        case .active: true
        case .enabling, .disabled: false
        }
    }

    func name(_ row: Int) -> String { input.liveset.name(row) }

    mutating func add(_ change: RecordChange) {
        switch change {
        case .order(let vm, _):
            precondition(
                record.vm(vm)?.startOrders.isEmpty == true,
                "a VM is started only while it has no order"
            )
        case .move(let vm, .begin):
            precondition(record.vm(vm)?.startOrders.count == 1, "a VM migrates only from its one host")
        default: break
        }
        record.apply(change, wallSeconds: input.wallSeconds, name: input.liveset.name)
        changes.append(change)
        switch change {
        case .answer, .redefine, .rename, .homeChange: fitness.update(record)
        case .move(let vm, .begin(let order)): arrivals.append((vm, order.host))
        default: break
        }
    }

    /// Changes fields of a VM's entry, if that makes a difference.
    mutating func amend(_ name: String, _ text: String? = nil, _ change: (inout VMEntry) -> Void) {
        guard let former = record.vm(name) else { return }
        var entry = former
        change(&entry)
        if entry != former { add(.amend(entry, text: text)) }
    }

    func startOrder(
        host: Int,
        number: UInt32,
        orderID: StartOrderID,
        cause: StartCause,
        proofs: [CertificateReport]
    ) -> StartOrder {
        StartOrder(
            host: host,
            number: number,
            orderID: orderID,
            masterNumber: input.liveset.masterNumber,
            issued: record.version,
            cause: cause,
            proofs: proofs,
            wallSeconds: input.wallSeconds
        )
    }

    /// Why no VM may be started because the record may be an old one; nil when there is no doubt.
    ///
    /// A lost area may have held a newer record with a start order. Once a host has adopted a record of this
    /// master, it ignores lost orders and reports what it runs. Every host that may be alive must do so
    /// first.
    func recordObstacle() -> WaitReason? {
        guard let since = [input.unverifiedBefore, record.restoredIn].compactMap({ $0 }).max() else {
            return nil
        }
        let mute = input.liveset.liveset.filter { host in
            guard let report = evidence.hasShownEpoch(host) else { return true }
            return report.seen < since
        }
        guard !mute.isEmpty else { return nil }
        return .recordUnverified(hosts: mute.sorted().map(name), isRestored: input.unverifiedBefore == nil)
    }

    /// Why imported VMs must wait: the backup's hosts may run them without being members of this pool.
    func importObstacle() -> WaitReason? {
        guard let since = record.restoredIn else { return nil }
        let missing = (record.awaitedHosts ?? []).filter { name in
            let report = input.liveset.hosts.firstIndex(of: name).flatMap { input.reports[$0] }
            return report?.seen ?? .zero < since
        }
        guard !missing.isEmpty else { return nil }
        return .importAwaitsHosts(hosts: missing)
    }

    /// Why no VM can go to a host at the moment; nil for a target.
    func targetObstacle(_ host: Int) -> HostObstacle? {
        let liveset = input.liveset
        guard liveset.members[host] != nil else {
            return liveset.liveset.contains(host)
                ? .notFenced : .notMember
        }
        guard !record.isInMaintenance(host) else { return .maintenance }
        guard liveset.storageLive.contains(host) else { return .storageLost }
        guard let report = evidence.hasShownEpoch(host) else {
            return .notReportedInView
        }
        guard !input.silent.contains(host) else { return .managerSilent }
        guard report.hypervisor?.isDown != true else { return .hypervisorDown }
        guard !awaitsReset(host) else { return .resetPending }
        return report.totalMiB > 0 ? nil : .takesNoVMs
    }

    /// The hosts with the memory that no start order and no guest takes.
    func plannerHosts() -> [PlannerHost] {
        var ordered: [Int: [(uuid: String, number: UInt32, memoryMiB: Int)]] = [:]
        for vm in record.vms {
            for order in vm.startOrders {
                ordered[order.host, default: []].append((vm.uuid, order.number, vm.spec.memoryMiB))
            }
        }
        func freeMiB(_ row: Int) -> Int {
            guard let report = evidence.report(of: row) else { return 0 }
            var taken: [String: Int] = [:]
            for guest in report.running { taken[record.vm(of: guest)?.uuid ?? guest.id] = guest.memoryMiB }
            for order in ordered[row] ?? [] where order.number == report.number && taken[order.uuid] == nil {
                taken[order.uuid] = order.memoryMiB
            }
            return report.totalMiB - taken.values.reduce(0, +)
        }
        return input.liveset.hosts.indices.map { row in
            var host = PlannerHost(index: HostIndex(row), name: name(row), freeMiB: freeMiB(row))
            host.isInService = input.liveset.members[row] != nil && !record.isInMaintenance(row)
            return host
        }
    }
}

extension VMEntry {
    /// The VM's place when memory is scarce and in the order of the restart.
    var rank: PlannerRank { PlannerRank(isBestEffort: spec.priority != .restart, order: spec.order) }
}

extension RecordTransaction {
    /// For questions about the pool, on any host; it knows no time, and its changes are never written.
    init(
        asking record: PoolRecord,
        liveset: LivesetSnapshot,
        reports: [Int: ManagerReport],
        silent: Set<Int>? = nil,
        budget: RecordBudget? = nil,
        mutation: Mutation? = nil
    ) {
        var input = DecisionInput(
            liveset: liveset,
            record: record,
            reports: reports,
            now: .distantPast,
            wallSeconds: 0
        )
        input.silent = silent ?? []
        input.budget = budget ?? input.budget
        input.mutation = mutation ?? input.mutation
        self.init(input)
    }
}
