import FailoverPlanner
import ManagerAPI
import ManagerCore
import PoolModel

/// What a calm pool has promised, and what has happened to it since.
struct SeenPromise {
    let failures: Int
    /// The VMs that the promise leaves out.
    let bound: [String]
    let members: [Int: UInt32]
    /// When the promise was made, in nanoseconds of the world.
    let madeAt: Int64
    var historyCount: UInt64
    /// The hosts that have failed, or took no VMs at some time.
    var lost: Set<Int> = []
}

/// Placement rules: the operator's requests, and the oracles RULE and PROMISE.
extension World {
    func addRules(for own: [String]) {
        requests.hasRules = true
        let names = poolHosts.map { hostNames[$0.row] }
        var change = PoolSettingsChange([
            "ha-allow-overcommit": "true",
            "ha-host-failures-to-tolerate": "\(min(names.count - 1, 1 + managerRandom.below(2)))",
        ])
        let rackCount = 2 + managerRandom.below(2)
        change.hosts = Dictionary(
            uniqueKeysWithValues: names.enumerated().map { ($1, ["rack": "r\($0 % rackCount)"]) }
        )
        requests.requests.append(change)
        for _ in 0..<3 {
            let kind = PlacementRule.Kind.allCases[managerRandom.below(4)]
            let any = (0..<1 + managerRandom.below(2)).map { _ in vmNames[managerRandom.below(vmNames.count)]
            }
            var rule = PlacementRule(
                "r\(managerRandom.below(4))",
                kind,
                vms: Set(own.prefix(1) + any).sorted(),
                isRequired: !managerRandom.oneIn(4)
            )
            rule.failsBack = !managerRandom.oneIn(3)
            for name in names where kind == .hosts && !managerRandom.oneIn(3) {
                rule.hosts = (rule.hosts ?? [:]).merging([name: managerRandom.below(3)]) { $1 }
            }
            change = PoolSettingsChange()
            change.rules = [rule]
            let size = ["memory": "\(8 + managerRandom.below(32))GiB"]
            requests.requests += [change, VMSettingsChange(name: any[0], settings: size)]
        }
    }

    /// The requests that leave room for every VM on every host again.
    func removals(from record: PoolRecord) -> [any Request] {
        var kinds: [any Request] = record.vms.filter { $0.spec.memoryMiB > SimulatedOperator.memoryMiB }
            .map {
                VMSettingsChange(name: $0.name, settings: ["memory": "\(SimulatedOperator.memoryMiB)"])
            }
        guard record.settings.rules != nil || record.settings.failuresToTolerate != nil else { return kinds }
        var change = PoolSettingsChange(["ha-host-failures-to-tolerate": ""])
        change.removedRules = record.settings.rules?.map(\.name)
        kinds.append(change)
        return kinds
    }

    /// Looks at each record of an acting master once.
    func checkRules(_ view: ManagerView, checked: inout RecordVersion) {
        guard let record = view.record, let liveset = view.liveset, record.version > checked,
            record.version.epoch == liveset.epoch, record.settings.hosts != nil
        else { return }
        checked = record.version
        for vm in record.vms {
            for order in vm.startOrders where order.issued == record.version && order.cause != .found {
                check(order, of: vm.name, record, liveset)
            }
        }
        checkPromise(view, record, liveset)
    }

    /// Checks a start order against the required rules, without using the planner's own `PlacementRules`.
    private func check(_ order: StartOrder, of vm: String, _ record: PoolRecord, _ liveset: LivesetSnapshot) {
        func rack(_ row: Int) -> String? { record.settings.hosts?[liveset.name(row)]?.rack }
        let rules = record.settings.rules?.filter(\.isRequired) ?? []
        // Rules that share a VM make one group. If that is split already, the VM may join either part.
        var group: Set = [vm]
        for _ in rules {
            for rule in rules where rule.kind == .together && !group.isDisjoint(with: rule.vms) {
                group.formUnion(rule.vms)
            }
        }
        for rule in rules where rule.vms.contains(vm) {
            let others = (rule.kind == .together ? Array(group) : rule.vms).filter { $0 != vm }.flatMap {
                record.vm($0)?.startOrders ?? []
            }
            .filter { liveset.members[$0.host] == $0.number }.map(\.host)
            let isFollowed =
                switch rule.kind {
                case .together: others.isEmpty || others.contains(order.host)
                case .apart: !others.contains(order.host)
                case .racksApart: rack(order.host) != nil && !others.map(rack).contains(rack(order.host))
                case .hosts: rule.hosts?[liveset.name(order.host)] != nil
                }

            if !isFollowed { broken("RULE", "\(vm) is sent to \(liveset.name(order.host)) against \(rule)") }
        }
    }

    /// Whether the master has set memory aside for a VM, which only waits for its turn.
    private func hasPlace(_ wait: WaitReason?) -> Bool {
        switch wait {
        case .suspect, .earlierGroup: true
        default: false
        }
    }

    private func checkPromise(_ view: ManagerView, _ record: PoolRecord, _ liveset: LivesetSnapshot) {
        let reports = ReportBuilder(view)
        let unfit = reports.hosts(now: .distantPast, wallSeconds: 0).hosts.filter { $0.obstacle != nil }
        if var promise = requests.promise.take() {
            // The promise is about host failures alone. A VM that it left out, and that restarts, has got a
            // standby since, so the pool has made another promise.
            let news = record.history.entries.filter { $0.number > promise.historyCount }
            let isUndisturbed =
                record.history.count >= promise.historyCount
                && news.allSatisfy { [.hostLost, .ordered, .running].contains($0.kind) }
                && !news.contains { $0.kind == .ordered && promise.bound.contains($0.vm) }
                && !promise.bound.contains { hasPlace(record.vm($0)?.wait) }
            promise.historyCount = record.history.count
            for (row, number) in promise.members {
                let objection = unfit.first { $0.name == liveset.name(row) }?.obstacle
                let isSilent = view.core?.silentHosts.contains(row) == true
                if liveset.members[row] != number || isSilent
                    || objection != nil && objection != HostObstacle.notReportedInView.reason
                {
                    promise.lost.insert(row)
                }
            }
            if isUndisturbed, promise.lost.count <= promise.failures {
                requests.promise = promise

                for vm in record.vms
                where vm.needsStart && !promise.bound.contains(vm.name) && vm.preconditions.holds.isEmpty {
                    guard let reason = vm.wait, case .noHost = reason, !hasLostCopy(vm, since: promise.madeAt)
                    else { continue }
                    broken(
                        "PROMISE",
                        "\(promise.failures) failures were promised,"
                            + " and after \(promise.lost.count) \(vm.name) \(reason)"
                    )
                }
            }
        }
        guard let wanted = record.failuresToTolerateNow,
            record.maintenance == nil, areChecksCurrent,
            unfit.allSatisfy({ host in !liveset.members.keys.contains { liveset.name($0) == host.name } }),
            record.vms.allSatisfy({
                $0.migration.request == nil
                    && $0.startOrders.map { $0.isRunning && liveset.members[$0.host] == $0.number } == [true]
            }),
            let answer = PoolOutlook(reports.presentPool().pool, failuresToTolerate: wanted)?.answer
        else { return }
        requests.promise = SeenPromise(
            failures: min(wanted, answer.maxFailures),
            bound: answer.notAgile,
            members: liveset.members,
            madeAt: time,
            historyCount: record.history.count
        )
    }
}
