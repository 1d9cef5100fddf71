/// The searches of whole engines.
package enum PoolCases {
    /// The searches that finish in seconds.
    package static var quick: [ExplorerCase] {
        cases(hosts: 2, deviations: 1) + cases(hosts: 3, deviations: 1)
            + [ExplorerCase(PoolPlan(hosts: 2, start: .whole, deviations: 2))]
    }

    /// The searches that take minutes; the largest come last.
    package static var long: [ExplorerCase] {
        (cases(hosts: 2, deviations: 2) + cases(hosts: 3, deviations: 2)).filter { !quick.contains($0) }
    }

    private static func cases(hosts: Int, deviations: Int) -> [ExplorerCase] {
        PoolStart.allCases.filter { $0.exists(hosts: hosts) }
            .map { ExplorerCase(PoolPlan(hosts: hosts, start: $0, deviations: deviations)) }
    }
}
