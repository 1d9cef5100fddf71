import PoolModel

/// Complete breadth-first search of the core.
package enum CoreSearch {
    /// Searches until all states are visited, a promise is broken, or a periodic `isOver` returns true.
    package static func run(
        _ plan: CorePlan,
        memoryLimit: Int = 5 << 30,
        isOver: (SearchReport) -> Bool = { _ in false }
    ) -> SearchReport {
        var model = CoreModel(plan)
        var store = StateStore()
        var report = SearchReport()
        _ = store.insert(CoreKey(model.start), from: 0)
        var index = 0
        var levelEnd = 1
        search: while index < store.count {
            if index == levelEnd {
                report.depth += 1
                levelEnd = store.count
            }
            model.expand(store.keys[index].state)
            report.transitions += model.next.count
            if model.isViolated {
                report.end = .violated
                report.path = words(store.path(to: index), &model)
                break search
            }
            for (_, state) in model.next { _ = store.insert(CoreKey(state), from: index) }
            index += 1
            guard index & 0xFFFF == 0 else { continue }
            (report.states, report.bytes) = (store.count, store.bytes)
            if isOver(report) || store.bytes > memoryLimit {
                report.end = .cut
                break search
            }
        }
        (report.states, report.bytes) = (store.count, store.bytes)
        return report
    }

    /// Describes the moves between consecutive states of a path.
    private static func words(_ path: [CoreKey], _ model: inout CoreModel) -> [String] {
        var lines: [String] = []
        var tick = 0
        for (from, to) in zip(path, path.dropFirst()) {
            model.expand(from.state)
            guard let step = model.next.first(where: { CoreKey($0.state) == to }) else { continue }
            if step.move == .tick { tick += 1 }
            lines.append("t=\(tick)  " + step.move.words(step.state))
        }
        guard let last = path.last else { return lines }
        let state = last.state
        lines.append(
            "t=\(tick)  P's read completes and certifies B dead, whose watchdog resets it only \(state.dog) ticks later"
                + (state.check > 0 ? ", and who has a feed pending" : "")
        )
        return lines
    }
}
