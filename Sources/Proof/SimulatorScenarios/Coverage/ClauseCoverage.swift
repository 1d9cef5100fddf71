package import LivesetEngine

/// Which clauses a number of runs reached, and how many runs reached each.
package struct ClauseCoverage: Sendable {
    private var counts = [Int](repeating: 0, count: Clause.allCases.count)
    /// How many runs were counted.
    package private(set) var runCount = 0

    /// Nothing reached yet.
    package init() {}

    /// Counts one run.
    package mutating func add(_ reached: ClauseSet) {
        runCount += 1
        for clause in Clause.allCases where reached.contains(clause) { counts[Int(clause.rawValue)] += 1 }
    }

    /// Merges the counts of `other`.
    package mutating func add(_ other: ClauseCoverage) {
        runCount += other.runCount
        for index in counts.indices { counts[index] += other.counts[index] }
    }

    /// How many runs reached `clause`.
    package func count(of clause: Clause) -> Int { counts[Int(clause.rawValue)] }

    /// The clauses that no run reached.
    package var unreached: [Clause] { Clause.allCases.filter { count(of: $0) == 0 } }
}
