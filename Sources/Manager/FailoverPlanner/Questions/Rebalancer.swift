import ManagerAPI
import PoolModel

/// Migrations that improve a pool, in the order in which they must be made.
package struct Rebalancing: Codable, Equatable, Sendable {
    package struct Move: Codable, Equatable, Sendable {
        /// VMs that must run together move together.
        package var vms: [String]
        package var host: String
        package var reason: String
    }

    package var moves: [Move] = []
    /// What is still wrong afterwards, as sentences.
    package var remaining: [String] = []
}

/// Searches for the fewest migrations that repair a pool.
///
/// It tries all sequences of migrations, the shortest first, until its work is used up. That is exact for
/// small pools. In large ones it first takes single migrations that help. No step breaks a required rule.
struct Rebalancer {
    /// What is wrong with a pool, the worst first.
    private struct Score: Comparable {
        var required = 0
        var uplinks = 0
        /// How many of the failures are not tolerated.
        var failures = 0
        var preferred = 0

        static func < (left: Score, right: Score) -> Bool {
            (left.required, left.uplinks, left.failures, left.preferred)
                < (right.required, right.uplinks, right.failures, right.preferred)
        }
    }

    private struct State {
        var moved: [String: HostIndex] = [:]
        var free: [Int]
        var steps: [(vms: [String], host: HostIndex)] = []
        var score = Score()

        var cost: Int { steps.reduce(0) { $0 + $1.vms.count } }
    }

    private let pool: PlannedPool
    private let failures: Int
    private let budget: Int
    private let vms: [String: SavedPool.VM]
    /// The running VMs that avoid some host.
    private let choosy: [SavedPool.VM]
    private var rules: PlacementRules { pool.filter.rules }

    /// The work of one search for a sequence, in the units of `ToleranceSearch`; it takes about a second.
    var work = 6_000_000
    /// The VMs that may migrate; nil for all.
    var movable: Set<String>?

    /// `budget` limits each look at the failures to tolerate.
    init(_ pool: PlannedPool, failures: Int, budget: Int) {
        (self.pool, self.failures, self.budget) = (pool, failures, budget)
        let running = pool.vms.filter { pool.places[$0.id] != nil }
        vms = Dictionary(uniqueKeysWithValues: running.map { ($0.id, $0) })
        choosy = running.filter { $0.avoided != nil }
    }

    private var start: State {
        var (state, work) = (State(free: pool.load.free), 0)
        state.score = ruleScore(state)
        state.score.failures = missingFailures(state, &work)
        return state
    }

    /// With `evensOut`, further migrations then even out the use of memory.
    func plan(evensOut: Bool) -> Rebalancing {
        let start = start
        var best = search(from: start)
        if best.score > Score() {
            var state = start
            for vm in suspects(start) { state = bestMove(of: vm, state) ?? state }
            if state.cost > 0 { state = search(from: state) }
            if (state.score, state.cost) < (best.score, best.cost) { best = state }
        }
        var moves = moves(of: best, from: start)
        if evensOut { best = evened(best) }
        moves += best.steps.dropFirst(moves.count).map {
            Rebalancing.Move(vms: $0.vms, host: pool.name($0.host), reason: "to even out memory")
        }
        var remaining = rules.broken(usable: pool.load.alive) { place($0, best) }.map(\.text)
        remaining += cutOff(best).map { "\($0) has no uplink on its host" }
        if best.score.failures > 0 {
            remaining.append("the pool cannot tolerate \(PoolAnswer.Explanation.words(failures))")
        }
        return Rebalancing(moves: moves, remaining: remaining)
    }

    // MARK: Searching

    private func search(from start: State) -> State {
        let first = suspects(start)
        let names = first + Set(vms.keys).subtracting(first).sorted(by: isLarger)
        var (best, work) = (start, work)
        var (open, seen) = ([start.cost: [start]], Set([start.moved]))
        while let cost = open.keys.min(), best.score > Score() || cost + 1 < best.cost {
            for state in open.removeValue(forKey: cost) ?? [] {
                for vm in names {
                    for var next in successors(of: vm, state) where seen.insert(next.moved).inserted {
                        work -= 100 + 30 * rules.rules.count
                        guard work > 0 else { return best }
                        next.score = ruleScore(next)
                        open[next.cost, default: []].append(next)
                        guard (next.score, next.cost) < (best.score, best.cost) else { continue }
                        next.score.failures = missingFailures(next, &work)
                        if (next.score, next.cost) < (best.score, best.cost) { best = next }
                    }
                }
            }
        }
        return best
    }

    /// The best single migration of the VM; nil if none is an improvement.
    private func bestMove(of vm: String, _ state: State) -> State? {
        var work = 0
        let options = successors(of: vm, state).map { next in
            var next = next
            next.score = ruleScore(next)
            next.score.failures = state.score.failures
            return next
        }
        for var next in options.filter({ $0.score < state.score }).sorted(by: { $0.score < $1.score }).prefix(
            4
        ) {
            next.score.failures = missingFailures(next, &work)
            if next.score < state.score { return next }
        }
        return nil
    }

    /// The states after the VM's group has moved to one host, the emptiest first.
    private func successors(of name: String, _ state: State) -> [State] {
        guard movable?.contains(name) != false else { return [] }
        let group = rules.group(of: name).compactMap { vms[$0] }
        return pool.load.alive.sorted { state.free[$0.row] > state.free[$1.row] }.compactMap { host in
            var next = state
            let movers = group.filter { place($0.id, state) != host }
            for vm in movers {
                guard vm.migrationObstacle == nil, vm.agile,
                    vm.unreceiving?.contains(pool.name(host)) != true,
                    next.free[host.row] >= vm.sizeBytes, pool.filter.obstacle(vm, on: host.row) == nil,
                    rules.conflict(of: vm.id, on: host, { place($0, next).map { [$0] } ?? [] }) == nil,
                    let source = place(vm.id, state)
                else { return nil }
                next.free[source.row] += vm.sizeBytes
                next.free[host.row] -= vm.sizeBytes
                next.moved[vm.id] = host == pool.places[vm.id] ? nil : host
            }
            next.steps.append((movers.map(\.id), host))
            return movers.isEmpty ? nil : next
        }
    }

    // MARK: Evening out

    /// Moves VMs off the fullest hosts, at most 200 times, and each VM at most once.
    ///
    /// An even pool has smaller gaps for large VMs. So a step must keep the room for the configured failures,
    /// and for up to two failures if the pool has that room now.
    private func evened(_ start: State) -> State {
        var (state, work) = (start, 10 * work)
        let wanted = max(failures, min(2, pool.load.alive.count - 1))
        let kept = toleratedFailures(state, upTo: wanted, &work)
        // Move nothing while a VM waits for a host, because that VM needs the room more.
        guard kept >= 0 else { return state }
        steps: for _ in 0..<200 {
            let before = ruleScore(state)
            for source in pool.load.alive.sorted(by: { share($0, state) > share($1, state) }) {
                for next in reliefs(of: source, state) {
                    work -= 100 + 30 * rules.rules.count
                    guard work > 0 else { return state }
                    let score = ruleScore(next)
                    guard score.required <= before.required, score.uplinks <= before.uplinks,
                        score.preferred <= before.preferred,
                        toleratedFailures(next, upTo: kept, &work) == kept
                    else { continue }
                    state = next
                    continue steps
                }
            }
            break
        }
        return state
    }

    /// The states after one migration off `source`, the most even first.
    ///
    /// The destination must stay a tenth below the present share of `source`, or the gain is too small.
    private func reliefs(of source: HostIndex, _ state: State) -> [State] {
        let limit = 0.9 * share(source, state)
        guard pool.load.alive.contains(where: { share($0, state) < limit }) else { return [] }
        let names = vms.keys.filter { state.moved[$0] == nil && pool.places[$0] == source }
        var found: [(state: State, peak: Double, target: Double)] = []
        for name in names.sorted(by: isLarger) {
            for next in successors(of: name, state) {
                guard let host = next.steps.last?.host, share(host, next) < limit else { continue }
                found.append((next, max(share(source, next), share(host, next)), share(host, next)))
            }
        }
        return found.sorted { ($0.peak, $0.target) < ($1.peak, $1.target) }.map(\.state)
    }

    /// The part of a host's memory that is in use, from 0 to 1.
    private func share(_ host: HostIndex, _ state: State) -> Double {
        1 - Double(state.free[host.row]) / Double(max(1, pool.hosts[host.row].memoryTotalBytes))
    }

    // MARK: Judging

    private func place(_ vm: String, _ state: State) -> HostIndex? { state.moved[vm] ?? pool.places[vm] }

    private func isLarger(_ one: String, _ other: String) -> Bool {
        (vms[other]?.sizeBytes ?? 0, one) < (vms[one]?.sizeBytes ?? 0, other)
    }

    private func weight(_ rule: PlacementRule, _ state: State) -> Int {
        rules.weight(ofBreach: rule, usable: pool.load.alive) { place($0, state) }
    }

    private func cutOff(_ state: State) -> [String] {
        choosy.filter { vm in place(vm.id, state).map { vm.avoided?.contains(pool.name($0)) == true } == true
        }.map(\.id)
    }

    /// The VMs of broken rules and dead uplinks, the smallest first, because it migrates fastest.
    private func suspects(_ state: State) -> [String] {
        let names = rules.rules.filter { weight($0, state) > 0 }.flatMap(\.vms) + cutOff(state)
        return Set(names).filter { vms[$0] != nil }.sorted { isLarger($1, $0) }
    }

    private func ruleScore(_ state: State) -> Score {
        var score = Score(uplinks: cutOff(state).count)
        for rule in rules.rules {
            // The priorities of a required list of hosts are only a preference.
            let hard =
                rule.isRequired ? rules.weight(ofBreach: rule, usable: HostSet()) { place($0, state) } : 0
            score.required += hard
            if !rule.isRequired || rule.kind == .hosts { score.preferred += weight(rule, state) - hard }
        }
        return score
    }

    private func missingFailures(_ state: State, _ work: inout Int) -> Int {
        guard failures > 0 || !pool.load.homeless.isEmpty else { return 0 }
        return failures - toleratedFailures(state, upTo: failures, &work)
    }

    /// Returns -1 if a VM has no host even without a failure.
    private func toleratedFailures(_ state: State, upTo limit: Int, _ work: inout Int) -> Int {
        let load = pool.load(moving: state.moved, free: state.free)
        work -= 100 + 4 * load.vms.count
        for wanted in (0...limit).reversed() {
            var search = ToleranceSearch(budget: budget, mayFail: load.alive)
            let verdict = search.verdict(load, failures: wanted)
            work -= budget - search.budget
            if verdict == .holds { return wanted }
        }
        return -1
    }

    private func moves(of goal: State, from start: State) -> [Rebalancing.Move] {
        var state = start
        return goal.steps.map { step in
            let before = state
            for vm in step.vms { state.moved[vm] = step.host }
            let repaired = step.vms.flatMap(rules.rules(of:)).first { weight($0, state) < weight($0, before) }
            let reason =
                cutOff(state).count < cutOff(before).count
                ? "its host has no uplink for it"
                : repaired.map {
                    $0.isClaim == true ? "another VM needs \($0.name)" : "for the rule '\($0.name)'"
                }
                    ?? (goal.score.failures < start.score.failures
                        ? "to tolerate more failures" : "to free capacity")
            return Rebalancing.Move(vms: step.vms, host: pool.name(step.host), reason: reason)
        }
    }
}
