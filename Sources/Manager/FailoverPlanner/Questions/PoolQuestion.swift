package import ManagerAPI
import PoolModel

/// Runs the production planner on a saved pool, for `holdfast plan`.
package struct PoolQuestion {
    /// The pool as it was saved.
    private let before: PlannedPool
    /// The pool after the named hosts have failed; nil where none was named.
    private let after: PlannedPool?
    private var now: PlannedPool { after ?? before }

    /// The question about `pool` where the hosts with these names have failed.
    package init(_ pool: SavedPool, failing names: [String] = []) throws(SavedPoolError) {
        try pool.check()
        var later = pool
        for name in names {
            guard let row = pool.hosts.firstIndex(where: { $0.id == name }) else {
                throw .noSuchHost(name, known: pool.hosts.map(\.id))
            }
            later.hosts[row].live = false
        }
        before = PlannedPool(pool)
        after = names.isEmpty ? nil : PlannedPool(later)
    }

    /// What breaks the pool with `failures` more failures; nil when it can take them.
    package func breach(failures: Int, budget: Int) -> PoolAnswer.Explanation? {
        ToleranceQuestion(now.load, budget: budget).breach(failures).map(explain)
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
        answer.witness = answer.breach?.hosts ?? []
        return answer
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
        let reasons = now.load.alive.map { host in
            now.filter.obstacle(vm, on: host.row).map { "\(now.name(host)) \($0)" }
                ?? "\(now.name(host)) has \(MemoryText.of(max(0, left[host.row]))) left"
        }
        let hosts = reasons.isEmpty ? "no host is left" : reasons.joined(separator: "; ")
        return "it needs \(MemoryText.of(vm.sizeBytes)); \(hosts)"
    }

    private func obstacle(_ vm: SavedPool.VM) -> String {
        let why = now.filter.migrationBlocker(of: vm) ?? "it is not agile"
        let home = vm.residentOn ?? now.starts[vm.id].map(now.name)
        return "\(why): bound to \(home ?? "the host that has its disk"), and down while that host is down"
    }

    private func explain(_ breach: Breach) -> PoolAnswer.Explanation {
        PoolAnswer.Explanation(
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
    }
}
