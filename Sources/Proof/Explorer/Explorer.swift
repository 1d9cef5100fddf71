import LivesetEngine
package import PoolModel

/// The model to search.
package enum SearchPlan: Hashable, Sendable {
    /// The rules for leases, vouches and certificates.
    case core(CorePlan)
    /// Whole engines.
    case pool(PoolPlan)
    /// The owner of one VM, with at most so many actions and faults.
    case ownership(actions: Int)
    case mirror(MirrorFaults)
    /// Recoveries, rotations and removals, with at most so many commands.
    case recovery(commands: Int)
}

/// One search, and what is expected of it.
package struct ExplorerCase: Hashable, Sendable {
    /// What the case shows, in a few words.
    package var name: String
    package var plan: SearchPlan
    /// The expected result; cases that expect a violation prove that the search can find one.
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

    /// The quick searches of the rule for mirrors.
    package static var mirrors: [ExplorerCase] {
        [.migrations, .disks, .areas].map(ExplorerCase.init(mirror:))
    }

    package init(mirror faults: MirrorFaults) {
        (name, plan, expected) = ("mirror of 2 hosts, \(faults.rawValue)", .mirror(faults), .exhausted)
    }

    /// A search of the ownership decider.
    package init(ownershipActions actions: Int) {
        name = "ownership of a VM, 3 hosts and 1 outside"
        (plan, expected) = (.ownership(actions: actions), .exhausted)
    }

    /// A search of recoveries that hosts miss.
    package init(recoveryCommands commands: Int) {
        (name, plan, expected) = ("recoveries and keys, 3 hosts", .recovery(commands: commands), .exhausted)
    }

    /// The bounds of the search: `G 2  W 2  D 4`, or `2 deviations`.
    package var bounds: String {
        switch plan {
        case .core(let plan):
            "G \(plan.grace)  W \(plan.watchdog)  D \(plan.bound)"
                + (plan.majorityLease > 0 ? "  Tm \(plan.majorityLease)" : "")
        case .ownership(let actions): "\(actions) actions"
        case .mirror: "none"
        case .recovery(let commands): "\(commands) commands"
        case .pool(let plan): plan.deviations == 1 ? "1 deviation" : "\(plan.deviations) deviations"
        }
    }
}

/// The result of one case.
package struct ExplorerRow: Sendable {
    package var tried: ExplorerCase
    package var report: SearchReport
    /// How long the case took.
    package var time: Duration

    package var isAsExpected: Bool { report.end == tried.expected }
}

/// The results of all cases.
package struct ExplorerReport: Sendable {
    /// One row per case.
    package var rows: [ExplorerRow]

    /// A promise is broken, or a search missed an expected violation.
    package var isBroken: Bool { rows.contains { $0.report.end != .cut && !$0.isAsExpected } }
    /// The searches that were cut short or never started, for lack of time or memory.
    package var unfinished: [ExplorerCase] { rows.filter { $0.report.end == .cut }.map(\.tried) }
}

/// Runs searches, one after the other.
package enum Explorer {
    /// Runs all cases within a total time of `limit`.
    ///
    /// Reports each row when it is ready. Calls `watch` periodically with the progress of the current search.
    package static func run(
        _ cases: [ExplorerCase],
        mutation: Mutation = Mutation(),
        limit: Duration? = nil,
        memoryLimit: Int = 5 << 30,
        watch: (ExplorerCase, SearchReport) -> Void = { _, _ in },
        reported: (ExplorerRow) -> Void = { _ in }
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
            if let row = rows.last { reported(row) }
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
        case .ownership(let actions):
            return OwnershipState.search(actions: actions, mutation).run(
                memoryLimit: memoryLimit,
                isOver: isOver
            )
        case .mirror(let faults):
            return MirrorState.search(faults, mutation).run(memoryLimit: memoryLimit, isOver: isOver)
        case .recovery(let commands):
            return RecoveryState.search(commands: commands, mutation).run(
                memoryLimit: memoryLimit,
                isOver: isOver
            )
        case .pool(let plan):
            var search = PoolSearch(plan, mutation: mutation)
            return search.run(memoryLimit: memoryLimit, isOver: isOver)
        }
    }
}
