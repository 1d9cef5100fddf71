package import ManagerAPI

/// The planner's result for one moment; it is computed outside the manager's loop because it can be slow.
package struct PoolOutlook: Sendable, Equatable {
    /// The pool that was looked at.
    package let pool: SavedPool
    /// The host failures to tolerate; nil if none are configured.
    package let failuresToTolerate: Int?
    /// What the planner says.
    package let answer: PoolAnswer

    /// Evaluates a pool; nil if the pool record is invalid, which its reader has already reported.
    package init?(_ pool: SavedPool, failuresToTolerate: Int?) {
        guard let question = try? PoolQuestion(pool) else { return nil }
        self.pool = pool
        self.failuresToTolerate = failuresToTolerate
        answer = question.answer(failures: failuresToTolerate ?? 0)
    }

    /// The pool cannot tolerate the configured failures.
    package var isOvercommitted: Bool { failuresToTolerate != nil && !answer.planExists }
}
