import LivesetEngine
import PoolModel

/// One bounded search of whole engines.
package struct PoolPlan: Hashable, Sendable {
    /// How many hosts.
    package var hosts: Int
    /// Where it begins.
    package var start: PoolStart
    /// How many deviations a run may have, in whatever steps.
    package var deviations: Int
    /// How much later than promised every watchdog resets: a world that breaks its promise, for the test that
    /// the oracles notice.
    var watchdogLateness = TimeSpan.zero

    /// The plan with these bounds.
    package init(hosts: Int, start: PoolStart, deviations: Int) {
        (self.hosts, self.start, self.deviations) = (hosts, start, deviations)
    }
}

/// Depth-first search of everything that a pool can come to with a bounded number of deviations.
///
/// From each state it tries every combination of deviations that the next step can have, as long as the bound
/// allows one, and follows each run until it comes to a known state. The steps are not bounded: instants are
/// hashed as ages, so a pool that has recovered is the pool from before, and one that has changed for good
/// comes to rest.
struct PoolSearch {
    /// A state from which not all ways have been gone.
    private struct Node {
        let image: Pool.Image
        /// The way that is gone next.
        var script: Script
        /// The way that led here from the node below.
        let arrival: Script
        var isDone = false
    }

    private let plan: PoolPlan
    private let pool: Pool
    private let start: Pool.Image
    /// Per known state, the most deviations that were left when it was met.
    private var known: [UInt64: UInt8] = [:]
    private var trail: [Node] = []
    /// How many steps the run under way is beyond the last node.
    private var beyond = 0
    private var report = SearchReport()
    /// The clauses that the engines have passed.
    var reached: ClauseSet { pool.reached }

    /// Whether the start has come about.
    private let isPrepared: Bool

    /// A search that has not begun.
    init(_ plan: PoolPlan, mutation: Mutation = Mutation()) {
        precondition((1...8).contains(plan.hosts), "a pool that is searched has 1 to 8 hosts")
        self.plan = plan
        pool = Pool(hostCount: plan.hosts, mutation: mutation)
        pool.watchdogLateness = plan.watchdogLateness
        isPrepared = plan.start.prepare(pool)
        start = pool.image()
    }

    /// Searches until everything within the bound was seen or a promise is broken; `isOver` is asked now and
    /// then whether to end before.
    mutating func run(memoryLimit: Int = 5 << 30, isOver: (SearchReport) -> Bool = { _ in false })
        -> SearchReport
    {
        guard isPrepared else {
            // A promise broke, or the pool stands still, where nothing at all went wrong.
            report.end = .violated
            report.path = [pool.violation ?? "the start does not come about"]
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
            let way = take(trail[top].script)
            if pool.violation == nil, isNews(left: way.budget) {
                if way.budget > 0 {
                    trail.append(Node(image: pool.image(), script: Script(budget: way.budget), arrival: way))
                } else {
                    follow()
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

    /// Nothing can deviate any more: there is one way on, until a known state.
    private mutating func follow() {
        repeat {
            beyond += 1
            _ = take(Script(budget: 0))
            guard pool.violation == nil else { return }
        } while isNews(left: 0)
        beyond = 0
    }

    /// Plays one step; gives the script with all answers.
    private mutating func take(_ script: Script) -> Script {
        var script = script
        pool.advance(&script)
        report.transitions += 1
        report.depth = max(report.depth, trail.count + beyond)
        if plan.start == .whole, plan.deviations - script.budget == 1 { pool.checkSingleFault() }
        return script
    }

    /// Whether the present state was not met yet with so many deviations left.
    private mutating func isNews(left: Int) -> Bool {
        let hash = pool.fingerprint()
        if let before = known[hash], before >= left { return false }
        known[hash] = UInt8(left)
        report.states = known.count
        report.bytes = known.capacity * 12
        return true
    }

    /// Goes the way to the violation again and tells it.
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
