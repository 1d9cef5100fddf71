import PoolModel

/// Breadth-first search of every order of steps around the shipped `Ownership` (exhaustive.md).
enum OwnershipSearch {
    /// A state that was seen is kept as its 64-bit hash, with the step that led to it.
    private static let stateBytes = 40

    /// `actions` bounds what the operator does, the pool's starts and the power failures together.
    static func run(actions: Int, _ mutation: Mutation, memoryLimit: Int, isOver: (SearchReport) -> Bool)
        -> SearchReport
    {
        var level = [true, false].enumerated().map {
            (place: -1 - $0, state: OwnershipState(budget: actions, isRunning: $1))
        }
        var seen = Set(level.map(\.state.hashValue))
        var origins: [(place: Int, step: OwnershipStep, host: UInt8)] = []
        var report = SearchReport()
        let steps = OwnershipStep.allCases.flatMap { step in (0..<3).map { (step, $0) } }
        while !level.isEmpty {
            report.depth += 1
            for (place, state) in exchange(&level, with: []) {
                for (step, host) in steps {
                    var next = state
                    guard next.take(step, on: host, mutation), next != state else { continue }
                    report.transitions += 1
                    guard seen.insert(next.hashValue).inserted else { continue }
                    level.append((origins.count, next))
                    origins.append((place, step, UInt8(host)))
                    (report.states, report.bytes) = (seen.count, seen.count * stateBytes)
                    if let violation = next.violation {
                        let path = sequence(first: origins.count - 1) { $0 < 0 ? nil : origins[$0].place }
                        report.path =
                            path.reversed().map {
                                $0 < 0
                                    ? "it is \($0 == -1 ? "on" : "off")"
                                    : "host \(origins[$0].host): \(origins[$0].step)"
                            } + [violation]
                        report.end = .violated
                    } else if seen.count & 0xFFFF == 0, isOver(report) || report.bytes > memoryLimit {
                        report.end = .cut
                    }
                    guard report.end == .exhausted else { return report }
                }
            }
        }
        return report
    }
}
