package import ManagerAPI
import PoolModel

/// Runs the production planner on a snapshot of the pool.
package struct PoolQuestion {
    /// The pool as it was saved.
    private let before: PlannedPool
    /// The pool after the named hosts have failed; nil where none was named.
    private let after: PlannedPool?
    private let racks: [String?]

    private var now: PlannedPool { after ?? before }

    /// The question about `pool` where the hosts or racks with these names have failed.
    package init(_ pool: SavedPool, failing names: [String] = []) throws(SavedPoolError) {
        try pool.check()
        var later = pool
        for name in names {
            let named = pool.hosts.indices.filter { pool.hosts[$0].id == name }
            let rows = named.isEmpty ? pool.hosts.indices.filter { pool.hosts[$0].rack == name } : named
            guard !rows.isEmpty else { throw .noSuchHost(name, known: pool.hosts.map(\.id)) }
            for row in rows { later.hosts[row].live = false }
        }
        before = PlannedPool(pool)
        racks = pool.hosts.map(\.rack)
        after = names.isEmpty ? nil : PlannedPool(later)
    }

    /// What breaks the pool with `failures` more failures; nil when it can take them.
    package func breach(failures: Int, budget: Int) -> PoolAnswer.Explanation? {
        ToleranceQuestion(now.load, budget: budget).breach(failures).map(explain)
    }

    /// The fewest migrations found that repair rules, leave dead uplinks and restore `failures`.
    ///
    /// With `evensOut`, further migrations then even out the use of memory.
    package func rebalancing(failures: Int, evensOut: Bool = true) -> Rebalancing {
        Rebalancer(now, failures: failures, budget: 1_500_000).plan(evensOut: evensOut)
    }

    /// The first step of `rebalancing`, if only these VMs may migrate; nil if there is none.
    package func improvement(among vms: Set<String>, failures: Int) -> Rebalancing.Move? {
        var rebalancer = Rebalancer(now, failures: failures, budget: 200_000)
        (rebalancer.work, rebalancer.movable) = (600_000, vms)
        return rebalancer.plan(evensOut: false).moves.first
    }

    /// The answer, for `failures` more failures.
    package func answer(failures: Int) -> PoolAnswer {
        let tolerance = ToleranceQuestion(before.load).answer()
        let next = after.map { ToleranceQuestion($0.load).answer() } ?? tolerance
        var answer = PoolAnswer()
        (answer.maxFailures, answer.holdsNow) = (tolerance.failures, tolerance.holdsNow)
        if after != nil { answer.maxFailuresAfter = next.failures }
        answer.failures = failures
        // A pool that tolerates n failures also tolerates fewer.
        answer.planExists = next.holdsNow && failures <= next.failures
        reportPlaces(failures, &answer)
        // Explain the requested number of failures. If that holds, explain the first that breaks.
        var breach = next.breach
        if !answer.planExists, let first = breach, first.failures != failures {
            breach = ToleranceQuestion(now.load).breach(failures) ?? first
        }
        answer.breach = breach.map(explain)
        addServedStorage(to: &answer)
        let broken = now.filter.rules.broken(usable: now.load.alive) { now.places[$0] }
        answer.brokenRules = broken.isEmpty ? nil : broken
        for rack in Set(racks.compactMap(\.self)).sorted() {
            if racks.count > 2, racks.count(where: { $0 == rack }) * 2 >= racks.count {
                answer.largeRacks = (answer.largeRacks ?? []) + [rack]
            }
            answer.rackLosses = (answer.rackLosses ?? [:]).merging([rack: losses(with: rack)]) { $1 }
        }
        return answer
    }

    /// Adds the VMs that fail with a host that serves their storage; no free memory helps them.
    private func addServedStorage(to answer: inout PoolAnswer) {
        for host in now.hosts {
            guard let vms = host.dependants else { continue }
            answer.maxFailures = 0
            answer.maxFailuresAfter = answer.maxFailuresAfter.map { _ in 0 }
            if !host.live {
                answer.notRestartable = Set(answer.notRestartable + vms).sorted()
                for vm in vms {
                    (answer.assignments[vm], answer.reasons[vm]) = (nil, "\(host.id) serves its storage")
                }
            }
            answer.planExists = answer.planExists && answer.failures == 0 && host.live
            guard answer.breach?.failures ?? .max > 1 else { continue }
            answer.breach = PoolAnswer.Explanation(
                failures: host.live ? 1 : 0,
                isProven: true,
                hosts: [host.id],
                vms: vms,
                missingBytes: 0,
                remedies: ["move the storage that \(host.id) serves out of the pool"]
            )
            answer.breach?.isByStorage = true
            answer.breach?.rule = "that host serves their storage or the statefile"
        }
    }

    /// The protected VMs that stay down if all hosts of the rack fail at once.
    private func losses(with rack: String) -> [String] {
        let hosts = HostSet(rows: racks.indices.filter { racks[$0] == rack })
        let bound = now.bound.map(\.id).filter {
            (now.places[$0] ?? now.starts[$0]).map(hosts.contains) ?? true
        }
        let served = hosts.flatMap { now.hosts[$0.row].dependants ?? [] }
        return Set(
            RestartAssignment(now.load.without(hosts), failures: 0, budget: 200_000).unplaced + bound + served
        )
        .sorted()
    }

    /// Where VMs without a host are to go, and why others find none.
    private func reportPlaces(_ failures: Int, _ answer: inout PoolAnswer) {
        answer.assignments = now.starts.mapValues(now.name)
        answer.notAgile = now.bound.map(\.id)
        for vm in now.bound { answer.reasons[vm.id] = obstacle(vm) }
        if !now.load.homeless.isEmpty {
            let assignment = now.assignment(failures: failures)
            answer.assignments.merge(assignment.hosts.mapValues(now.name)) { first, _ in first }
            answer.notRestartable = assignment.unplaced
            for vm in now.movable where assignment.unplaced.contains(vm.id) {
                answer.reasons[vm.id] = refusal(vm, assignment)
            }
        }
        answer.notRestartable += now.bound.filter(now.isDown).map(\.id)
    }

    private func refusal(_ vm: SavedPool.VM, _ assignment: RestartAssignment) -> String {
        var left = now.load.free
        for other in now.load.vms { assignment.hosts[other.name].map { left[$0.row] -= other.size } }
        func place(_ vm: String) -> [HostIndex] {
            (assignment.hosts[vm] ?? now.places[vm]).map { [$0] } ?? []
        }
        let rules = now.filter.rules
        let colocatedVMs = now.movable.filter {
            $0.id != vm.id && assignment.unplaced.contains($0.id) && rules.group(of: vm.id).contains($0.id)
        }
        let group =
            colocatedVMs.isEmpty ? "" : " on one host with \(colocatedVMs.map(\.id).joined(separator: ", "))"
        let reasons = now.load.alive.map { host in
            (now.filter.obstacle(vm, on: host.row) ?? rules.conflict(of: vm.id, on: host, place)
                ?? rules.separation(of: vm.id, on: host, place)).map { "\(now.name(host)) \($0)" }
                ?? "\(now.name(host)) has \(MemoryText.of(max(0, left[host.row]))) left"
        }
        let hosts = reasons.isEmpty ? "no host is left" : reasons.joined(separator: "; ")
        return "it needs \(MemoryText.of(vm.sizeBytes))\(group); \(hosts)"
    }

    private func obstacle(_ vm: SavedPool.VM) -> String {
        let why = now.filter.migrationBlocker(of: vm) ?? "it is not agile"
        let home = vm.residentOn ?? now.starts[vm.id].map(now.name)
        return "\(why): bound to \(home ?? "the host that has its disk"), and down while that host is down"
    }

    private func explain(_ breach: Breach) -> PoolAnswer.Explanation {
        var explanation = PoolAnswer.Explanation(
            failures: breach.failures,
            isProven: breach.isProven,
            hosts: breach.witness.map(now.name),
            vms: breach.vms,
            missingBytes: breach.missing,
            remedies: breach.remedies.map { remedy in
                switch remedy {
                case .addMemory(let memory, let host):
                    "give \(now.name(host)) \(MemoryText.of(memory)) more memory"
                case .unprotect(let vm, let size):
                    "stop protecting \(vm) (\(MemoryText.of(size))): "
                        + "'holdfast vm set \(vm) ha-restart-priority=best-effort'"
                }
            }
        )
        let rules = Set(
            breach.vms.flatMap(now.filter.rules.rules(of:)).filter { $0.isRequired && $0.kind != .hosts }
        )
        if breach.isByRule, !rules.isEmpty {
            let words = rules.map {
                $0.isClaim == true ? "another VM needs \($0.name)" : "the rule '\($0.name)' leaves no host"
            }
            explanation.rule = words.sorted().prefix(3).joined(separator: ", ")
        }
        return explanation
    }
}
