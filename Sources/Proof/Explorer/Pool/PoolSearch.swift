import LivesetEngine
import PoolModel

/// One bounded search of whole engines.
package struct PoolPlan: Hashable, Sendable {
    package var hosts: Int
    package var start: PoolStart
    /// The maximum number of deviations in a run, across all steps.
    package var deviations: Int
    /// How much later than promised every watchdog resets.
    ///
    /// A test sets this to check that the oracles notice.
    var watchdogLateness = TimeSpan.zero

    package init(hosts: Int, start: PoolStart, deviations: Int) {
        (self.hosts, self.start, self.deviations) = (hosts, start, deviations)
    }
}

/// Depth-first search of all states that a pool can reach with a bounded number of deviations.
///
/// From each state it tries every combination of deviations within the bound, and follows each run to a known
/// state. The number of steps needs no bound, because instants are hashed as ages. A recovered pool has the
/// same hash as before the fault, and a permanently changed pool reaches a steady state.
struct PoolSearch {
    /// A state with unexplored branches.
    private struct Node {
        let image: Pool.Image
        /// The branch to explore next.
        var script: Script
        /// The branch that led here from the parent node.
        let arrival: Script
        var isDone = false
    }

    private let plan: PoolPlan
    private let pool: Pool
    private let start: Pool.Image
    /// The largest remaining deviation budget with which each state was visited.
    private var known: [UInt64: UInt8] = [:]
    private var trail: [Node] = []
    /// The number of steps since the last node.
    private var beyond = 0
    private var report = SearchReport()
    /// The clauses that the engines have passed.
    var reached: ClauseSet { pool.reached }

    /// Whether the pool reached the start state.
    private let isPrepared: Bool

    init(_ plan: PoolPlan, mutation: Mutation = Mutation()) {
        precondition((1...8).contains(plan.hosts), "a pool that is searched has 1 to 8 hosts")
        self.plan = plan
        pool = Pool(hostCount: plan.hosts, mutation: mutation)
        pool.watchdogLateness = plan.watchdogLateness
        isPrepared = plan.start.prepare(pool)
        start = pool.image()
    }

    /// Searches until all states are visited, a promise is broken, or a periodic `isOver` returns true.
    mutating func run(memoryLimit: Int = 5 << 30, isOver: (SearchReport) -> Bool = { _ in false })
        -> SearchReport
    {
        guard isPrepared else {
            // The pool broke a promise or made no progress, even without a fault.
            report.end = .violated
            report.path = [pool.violation ?? "the pool does not reach the start state"]
            return report
        }
        let calm = Script(budget: plan.deviations)
        _ = isNews(left: plan.deviations)
        trail = [Node(image: start, script: calm, arrival: calm)]
        while let top = trail.indices.last {
            guard !trail[top].isDone else {
                trail.removeLast()
                continue
            }
            pool.restore(trail[top].image)
            let way = runStep(trail[top].script)
            if pool.violation == nil, isNews(left: way.budget) {
                if way.budget > 0 {
                    trail.append(Node(image: pool.image(), script: Script(budget: way.budget), arrival: way))
                } else {
                    descend()
                }
            }
            if pool.violation != nil {
                report.end = .violated
                report.path = retell(trail.dropFirst().map(\.arrival) + [way])
                break
            }
            var next = way
            trail[top].isDone = !next.next()
            trail[top].script = next
            if report.transitions & 0xFF == 0, isOver(report) || report.bytes > memoryLimit {
                report.end = .cut
                break
            }
        }
        return report
    }

    /// Follows the only remaining branch to a known state, once the deviation budget is used up.
    private mutating func descend() {
        repeat {
            beyond += 1
            _ = runStep(Script(budget: 0))
            if beyond > 1000 { pool.broken("LIVE-1", "the pool does not come to rest") }
            guard pool.violation == nil else { return }
        } while isNews(left: 0)
        beyond = 0
    }

    /// Runs one step and returns the script with all answers.
    private mutating func runStep(_ script: Script) -> Script {
        var script = script
        pool.advance(&script)
        report.transitions += 1
        report.depth = max(report.depth, trail.count + beyond)
        if plan.start == .whole || plan.start == .gated, plan.deviations - script.budget == 1 {
            pool.checkSingleFault()
        }
        return script
    }

    /// Whether the current state has not yet been visited with at least `left` deviations remaining.
    private mutating func isNews(left: Int) -> Bool {
        let hash = pool.fingerprint()
        if let before = known[hash], before >= left { return false }
        known[hash] = UInt8(left)
        report.states = known.count
        report.bytes = known.capacity * 12
        return true
    }

    /// Replays the path to the violation and returns its trace.
    private func retell(_ ways: [Script]) -> [String] {
        let violation = pool.violation
        pool.restore(start)
        pool.trace = ["\(plan.hosts) hosts, \(plan.start.rawValue)"]
        for var way in ways + Array(repeating: Script(budget: 0), count: beyond) {
            way.rewind()
            pool.advance(&way)
        }
        return (pool.trace ?? []) + [violation ?? "no promise is broken"]
    }
}
