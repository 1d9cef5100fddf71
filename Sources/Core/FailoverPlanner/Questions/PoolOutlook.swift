package import AdminProtocol

/// What the planner says of the pool at one moment, made beside the manager's loop, for it may take a while.
package struct PoolOutlook: Sendable, Equatable {
    /// The pool that was looked at.
    package let pool: SavedPool
    /// How many host failures the pool is to take; nil: none were promised.
    package let failuresToTolerate: Int?
    /// What the planner says.
    package let answer: PoolAnswer

    /// Looks at a pool; nil when the record does not make sense, which its reader has told already.
    package init?(_ pool: SavedPool, failuresToTolerate: Int?) {
        guard let question = try? PoolQuestion(pool) else { return nil }
        self.pool = pool
        self.failuresToTolerate = failuresToTolerate
        answer = question.answer(failures: failuresToTolerate ?? 0)
    }

    /// The pool cannot take what it is to take.
    package var isOvercommitted: Bool { failuresToTolerate != nil && !answer.planExists }
}
