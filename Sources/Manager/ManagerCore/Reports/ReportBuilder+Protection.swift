import DaemonAPI
import FailoverPlanner
package import ManagerAPI

/// What the standby checks mean for an operator (decision 0330).
struct ProtectionJudge {
    let transaction: RecordTransaction
    private let freeMiB: [Int]
    private let users: DiskUsers

    init(_ transaction: RecordTransaction) {
        self.transaction = transaction
        freeMiB = transaction.plannerHosts().map(\.freeMiB)
        users = DiskUsers(transaction, vms: transaction.record.vms)
    }

    /// Nil unless the VM runs.
    func verdict(on vm: VMEntry) -> ProtectionVerdict? {
        guard let order = vm.startOrders.first, order.isRunning else { return nil }
        guard vm.preconditions.holds.isEmpty, users.rival(of: vm) == nil else {
            return ProtectionVerdict(protection: .atRisk)
        }
        return transaction.protection(of: vm, on: order.host, freeMiB: freeMiB)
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
        let reasons = verdict.results.compactMap { host, result -> String? in
            switch result {
            case .unknown(let cause): "\(name(host)) \(cause)"
            case .failed(let obstacle) where verdict.protection == .atRisk: "\(name(host)) \(obstacle)"
            case .failed, .passed: nil
            }
        }
        let reason =
            users.rival(of: vm)?.description ?? vm.preconditions.holds.reason
            ?? (reasons.isEmpty ? "the pool has no other host" : reasons.prefix(3).joined(separator: "; "))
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
        transaction.input.liveset.rows.filter { row in !vm.startOrders.contains { $0.host == row } }.map {
            row(of: $0, for: vm)
        }
    }

    func row(of host: Int, for vm: VMEntry) -> StandbyRow {
        var row = StandbyRow(host: transaction.name(host))
        row.ineligible = transaction.ineligibility(of: host, for: vm)?.reason
        guard row.ineligible == nil else { return row }
        let times = transaction.input.reports[host]?.progress?.checkedAt ?? [:]
        row.checks = zip(CheckKind.allCases, transaction.checks(of: vm, on: host, freeMiB: freeMiB[host])).map
        {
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
    /// How often each check of this host has each result, among the running VMs of other hosts.
    ///
    /// Each host counts only its own checks, so the cost does not grow with the number of hosts.
    package var ownCheckCounts: [(check: CheckKind, result: StandbyRow.Outcome, count: Int)] {
        guard let judge = record.map({ ProtectionJudge(transaction($0)) }) else { return [] }
        let checks = judge.transaction.record.vms.filter {
            $0.spec.priority != .unprotected && $0.startOrders.first.map { $0.host != liveset.own } == true
        }.flatMap { judge.row(of: liveset.own, for: $0).checks }
        return CheckKind.allCases.flatMap { kind in
            StandbyRow.Outcome.allCases.map { result in
                (kind, result, checks.count { $0.check == kind && $0.result == result })
            }
        }
    }
}
