import LivesetEngine
package import PoolModel

/// What a search goes through.
package enum SearchPlan: Hashable, Sendable {
    /// The rules for leases, vouches and certificates.
    case core(CorePlan)
    /// Whole engines.
    case pool(PoolPlan)
}

/// One search, and what is expected of it.
package struct ExplorerCase: Hashable, Sendable {
    /// What it shows, in a few words.
    package var name: String
    /// What is searched.
    package var plan: SearchPlan
    /// How it has to end: a search that must find something shows that the others are not blind.
    package var expected: SearchEnd

    /// A search of the core.
    package init(_ name: String, _ plan: CorePlan, expected: SearchEnd = .exhausted) {
        (self.name, self.plan, self.expected) = (name, .core(plan), expected)
    }

    /// A search of whole engines.
    package init(_ plan: PoolPlan) {
        name = "\(plan.hosts) whole engines, \(plan.start.rawValue)"
        (self.plan, expected) = (.pool(plan), .exhausted)
    }

    /// The bounds of the search: `G 2  W 2  D 4`, or `2 deviations`.
    package var bounds: String {
        switch plan {
        case .core(let plan): "G \(plan.grace)  W \(plan.watchdog)  D \(plan.bound)"
        case .pool(let plan): plan.deviations == 1 ? "1 deviation" : "\(plan.deviations) deviations"
        }
    }
}

/// What one case gave.
package struct ExplorerRow: Sendable {
    /// The case.
    package var tried: ExplorerCase
    /// What was found.
    package var report: SearchReport
    /// How long it took.
    package var time: Duration

    /// Whether it ended as it has to.
    package var isAsExpected: Bool { report.end == tried.expected }
}

/// What all cases gave.
package struct ExplorerReport: Sendable {
    /// One row a case.
    package var rows: [ExplorerRow]

    /// A promise is broken, or a search that has to find something did not.
    package var isBroken: Bool { rows.contains { $0.report.end != .cut && !$0.isAsExpected } }
    /// The searches that the time or the memory ended before they had seen everything, or begun.
    package var unfinished: [ExplorerCase] { rows.filter { $0.report.end == .cut }.map(\.tried) }
}

/// Runs searches, one after the other.
package enum Explorer {
    /// Searches each case until it is through or `limit` is over for all of them.
    ///
    /// Tells each row as it comes; `watch` sees now and then how far the present search has come.
    package static func run(
        _ cases: [ExplorerCase],
        mutation: Mutation = Mutation(),
        limit: Duration? = nil,
        memoryLimit: Int = 5 << 30,
        watch: (ExplorerCase, SearchReport) -> Void = { _, _ in },
        told: (ExplorerRow) -> Void = { _ in }
    ) -> ExplorerReport {
        let began = ContinuousClock.now
        let isOver = { limit.map { ContinuousClock.now - began > $0 } ?? false }
        var rows: [ExplorerRow] = []
        for tried in cases {
            let beganCase = ContinuousClock.now
            var report = SearchReport(end: .cut)
            if !isOver() {
                report = search(tried.plan, mutation, memoryLimit) { report in
                    watch(tried, report)
                    return isOver()
                }
            }
            rows.append(ExplorerRow(tried: tried, report: report, time: ContinuousClock.now - beganCase))
            if let row = rows.last { told(row) }
        }
        return ExplorerReport(rows: rows)
    }

    private static func search(
        _ plan: SearchPlan,
        _ mutation: Mutation,
        _ memoryLimit: Int,
        isOver: (SearchReport) -> Bool
    ) -> SearchReport {
        switch plan {
        case .core(let plan):
            return CoreSearch.run(plan, memoryLimit: memoryLimit, isOver: isOver)
        case .pool(let plan):
            var search = PoolSearch(plan, mutation: mutation)
            return search.run(memoryLimit: memoryLimit, isOver: isOver)
        }
    }
}
