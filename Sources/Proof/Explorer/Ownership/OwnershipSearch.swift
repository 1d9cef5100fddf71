import PoolModel

extension OwnershipState {
    /// The search around the shipped `Ownership` (exhaustive.md).
    ///
    /// `actions` bounds what the operator does, the pool's starts and the power failures together.
    static func search(actions: Int, _ mutation: Mutation) -> StateSearch<Self, OwnershipStep> {
        StateSearch(
            hostCount: 3,
            starts: [true, false].map {
                ("it is \($0 ? "on" : "off")", Self(budget: actions, isRunning: $0))
            },
            take: { $0.perform($1, on: $2, mutation) },
            violation: \.violation
        )
    }
}
