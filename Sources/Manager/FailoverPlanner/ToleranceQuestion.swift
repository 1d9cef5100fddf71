import PoolModel

/// Computes how many host failures a pool tolerates.
///
/// A yes is never wrong, and every proved no comes with a witness.
package struct ToleranceQuestion: Sendable {
    private let load: PoolLoad
    private let budget: Int

    /// Creates the question for `load`.
    ///
    /// `budget` limits the work for each number of failures, and separately the work to explain a no.
    package init(_ load: PoolLoad, budget: Int = 3_000_000) {
        self.load = load
        self.budget = budget
    }

    /// Whether the pool is known to tolerate `failures` host failures.
    package func holds(_ failures: Int) -> Bool { verdict(failures) == .holds }

    /// The largest number of failures that is known to hold, and what breaks with one more.
    package func answer() -> Tolerance {
        for failures in 0...load.alive.count + 1 {
            let verdict = verdict(failures)
            if case .holds = verdict { continue }
            let isAll = load.vms.isEmpty && failures > load.alive.count
            return Tolerance(
                failures: max(0, failures - 1),
                holdsNow: failures > 0,
                breach: isAll ? nil : breach(failures, verdict)
            )
        }
        preconditionFailure("more failures than hosts never hold")
    }

    /// What breaks with `failures` host failures; nil when they are known to hold.
    package func breach(_ failures: Int) -> Breach? { breach(failures, verdict(failures)) }

    private func breach(_ failures: Int, _ verdict: ToleranceVerdict) -> Breach? {
        switch verdict {
        case .holds: return nil
        case .breaks:
            var inquiry = BreachInquiry(load, failures: failures, budget: budget)
            return inquiry.breach()
        case .unknown:
            return Breach(
                failures: failures,
                isProven: false,
                witness: [],
                vms: [],
                isByRule: false,
                missing: 0,
                remedies: []
            )
        }
    }

    private func verdict(_ failures: Int) -> ToleranceVerdict {
        var search = ToleranceSearch(budget: budget, mayFail: load.alive)
        return search.verdict(load, failures: failures)
    }
}
