import DaemonAPI
import FailoverPlanner
package import ManagerAPI

/// What the standby checks mean for an operator (decision 0330).
///
/// One is made for each report. It judges each VM once, because a verdict may have to ask every host.
final class ProtectionJudge {
    let transaction: RecordTransaction
    private let hosts: [StandbyHost]
    private let users: DiskUsers
    /// By the VM's name.
    private var verdicts: [String: ProtectionVerdict] = [:]

    init(_ transaction: RecordTransaction) {
        self.transaction = transaction
        hosts = transaction.standbyHosts()
        users = DiskUsers(transaction, vms: transaction.record.vms)
    }

    /// Nil unless the VM runs.
    func verdict(on vm: VMEntry) -> ProtectionVerdict? {
        guard let order = vm.startOrders.first, order.isRunning else { return nil }
        guard vm.preconditions.holds.isEmpty, users.rival(of: vm) == nil else {
            return ProtectionVerdict(protection: .atRisk)
        }
        let verdict = verdicts[vm.name] ?? transaction.protection(of: vm, on: order.host, among: hosts)
        verdicts[vm.name] = verdict
        return verdict
    }

    /// Says that a VM which should run, but does not, can start on one host only; nil for any other VM.
    func confinement(of vm: VMEntry) -> Condition? {
        guard vm.desired.isOn, let own = vm.boundHost, transaction.isConfined(vm, to: own) else { return nil }
        return vm.condition(.vmAtRisk, ["place": transaction.name(own), "reason": "it can run only there"])
    }

    /// Why a VM is not protected, whether or not that is a condition of its own.
    func finding(about vm: VMEntry, _ verdict: ProtectionVerdict) -> Condition? {
        guard verdict.protection != .protected, let own = vm.startOrders.first?.host else { return nil }
        let name = transaction.name
        var reasons: [String] = []
        for (host, result) in verdict.results where reasons.count < 3 {
            switch result {
            case .unknown(let cause): reasons.append("\(name(host)) \(cause)")
            case .failed(let obstacle) where verdict.protection == .atRisk:
                reasons.append("\(name(host)) \(obstacle)")
            case .failed, .passed: break
            }
        }
        let reason =
            users.rival(of: vm)?.description ?? vm.preconditions.holds.reason
            ?? (reasons.isEmpty ? "the pool has no other host" : reasons.joined(separator: "; "))
        let code: Condition.Code = verdict.protection == .atRisk ? .vmAtRisk : .vmUnverified
        return vm.condition(code, ["place": name(own), "reason": reason])
    }

    /// The condition of a VM that is not protected; nil if a condition of the hosts or of the pool says it.
    ///
    /// The failure of a pair's other host, or a full pool, thus raises one alert and not one for each VM.
    func condition(of vm: VMEntry) -> Condition? {
        guard let verdict = verdict(on: vm), let finding = finding(about: vm, verdict),
            let own = vm.startOrders.first?.host
        else { return nil }
        guard !verdict.results.isEmpty else {
            return vm.preconditions.holds.isEmpty && users.rival(of: vm) == nil ? nil : finding
        }
        let input = transaction.input
        guard verdict.protection == .atRisk else {
            let isNew = verdict.results.contains { $1.obstacle == nil && !input.silent.contains($0) }
            return isNew ? finding : nil
        }
        if let (host, _) = verdict.results.first(where: { $1 == .failed(.firstChecks) }) {
            return vm.condition(.vmAtRiskForWork, ["place": transaction.name(host)])
        }
        let obstacles = verdict.results.compactMap(\.result.obstacle)
        guard !obstacles.contains(where: \.isLackOfMemory), !obstacles.allSatisfy(\.hasOwnCondition) else {
            return nil
        }
        if let (host, _) = verdict.results.first(where: { host, _ in
            transaction.record.maintenance(of: host) != nil && transaction.obstacle(to: vm, on: host) == nil
        }) {
            return vm.condition(.vmAtRiskForWork, ["place": transaction.name(host)])
        }
        let others = input.liveset.members.keys.filter { $0 != own }
        return transaction.fitness.localDisk(of: vm, unknownTo: others).map {
            vm.condition(.vmLocalDisk, ["place": transaction.name(own), "disk": $0])
        } ?? finding
    }

    /// The checks of each host that does not have the VM.
    func rows(for vm: VMEntry) -> [StandbyRow] {
        hosts.filter { host in !vm.startOrders.contains { $0.host == host.row } }.map { row(of: $0, for: vm) }
    }

    /// The checks of the host in that row; nil if the pool has no such host.
    func row(of host: Int, for vm: VMEntry) -> StandbyRow? {
        hosts.first { $0.row == host }.map { row(of: $0, for: vm) }
    }

    private func row(of host: StandbyHost, for vm: VMEntry) -> StandbyRow {
        var row = StandbyRow(host: transaction.name(host.row))
        row.ineligible = transaction.ineligibility(of: host, for: vm)?.reason
        guard row.ineligible == nil else { return row }
        let times = transaction.input.reports[host.row]?.progress?.checkedAt ?? [:]
        let results = transaction.checks(of: vm, with: transaction.placedColocatedVMs(of: vm), on: host)
        row.checks = zip(CheckKind.allCases, results).map {
            StandbyRow.Check($0, $1, checkedAt: times[$0.rawValue])
        }
        return row
    }
}

extension HostObstacle {
    /// `no-capacity` or `over-committed` reports this.
    fileprivate var isLackOfMemory: Bool { if case .memory = self { true } else { false } }

    /// A condition of the host reports this, and reduces the pool's protection.
    fileprivate var hasOwnCondition: Bool {
        [.notFenced, .notMember, .maintenance, .storageLost, .hypervisorDown].contains(self)
    }
}

extension ReportBuilder {
    /// Nil without a record.
    func makeJudge() -> ProtectionJudge? { record.map { ProtectionJudge(transaction($0)) } }

    /// How often each check of this host has each result, among the running VMs of other hosts.
    ///
    /// Each host counts only its own checks, so the cost does not grow with the number of hosts.
    package var ownCheckCounts: [(check: CheckKind, result: StandbyRow.Outcome, count: Int)] {
        guard let judge = makeJudge() else { return [] }
        let checks = judge.transaction.record.vms.filter {
            $0.spec.priority != .unprotected && $0.startOrders.first.map { $0.host != liveset.own } == true
        }.flatMap { judge.row(of: liveset.own, for: $0)?.checks ?? [] }
        return CheckKind.allCases.flatMap { kind in
            StandbyRow.Outcome.allCases.map { result in
                (kind, result, checks.count { $0.check == kind && $0.result == result })
            }
        }
    }
}
