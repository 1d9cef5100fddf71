package import DaemonAPI

/// When a host switches the pool's high availability on again, as `pool ha-disable --for` asked.
package struct RearmingPlan: Hashable, Sendable {
    package enum Step: Hashable, Sendable {
        case wait
        /// Note that the pool has been off: once it is on again, the plan is over.
        case noteOff
        /// Switch high availability on.
        case switchOn
        /// Forget the plan: the pool is on.
        case forget
    }
    /// When, in seconds since 1970.
    package var wallSeconds: Int64
    package var by: String
    /// The pool was seen switched off since the plan was made.
    package var hasBeenOff: Bool

    package init(wallSeconds: Int64, by: String, hasBeenOff: Bool = false) {
        self.wallSeconds = wallSeconds
        self.by = by
        self.hasBeenOff = hasBeenOff
    }

    /// Whether the plan's time has come.
    package func isDue(_ now: Int64) -> Bool { now >= wallSeconds }

    /// What is to be done while the pool is in this state.
    ///
    /// The plan is made before the pool is disabled. An operator may enable the pool early, on any host, and
    /// then disable it permanently. In that case it must stay disabled.
    package func step(_ state: PoolStateWord, wallSeconds now: Int64) -> Step {
        switch state {
        case .active: hasBeenOff || isDue(now) ? .forget : .wait
        case .disabled where !hasBeenOff: .noteOff
        case .disabled, .enabling: isDue(now) ? .switchOn : .wait
        }
    }
}
