/// Breadth-first search of every order of a model's steps.
struct StateSearch<State: Hashable, Step: CaseIterable> {
    let hostCount: Int
    /// The first states, with their words for a path.
    let starts: [(words: String, state: State)]
    /// Takes a step on a host; false if that is impossible.
    let take: (inout State, Step, Int) -> Bool
    let violation: (State) -> String?

    /// A state that was seen is kept as its 64-bit hash, with the step that led to it.
    private let stateBytes = 40

    func run(memoryLimit: Int, isOver: (SearchReport) -> Bool) -> SearchReport {
        var level = starts.enumerated().map { (place: -1 - $0, state: $1.state) }
        var seen = Set(level.map(\.state.hashValue))
        var origins: [(place: Int, step: Step, host: UInt8)] = []
        var report = SearchReport()
        let steps = Step.allCases.flatMap { step in (0..<hostCount).map { (step, $0) } }
        while !level.isEmpty {
            report.depth += 1
            for (place, state) in exchange(&level, with: []) {
                for (step, host) in steps {
                    var next = state
                    guard take(&next, step, host), next != state else { continue }
                    report.transitions += 1
                    guard seen.insert(next.hashValue).inserted else { continue }
                    level.append((origins.count, next))
                    origins.append((place, step, UInt8(host)))
                    (report.states, report.bytes) = (seen.count, seen.count * stateBytes)
                    if let violation = violation(next) {
                        let path = sequence(first: origins.count - 1) { $0 < 0 ? nil : origins[$0].place }
                        report.path =
                            path.reversed().map {
                                $0 < 0
                                    ? starts[-1 - $0].words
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
