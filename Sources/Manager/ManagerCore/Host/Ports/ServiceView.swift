package import DaemonAPI
import Health
package import ManagerAPI
import PoolModel

/// What the service loop knows at one moment, as a value for other threads.
package struct ServiceView: Sendable {
    /// For this host's report; nil before the first survey.
    @Boxed package var facts: HostFacts?
    /// For this host's report: its answers to the requests that stand.
    package var answers: [HostAnswer] = []
    @Boxed package var agents = FenceAgentDecider(agents: [], checkInterval: .forever)
    /// The pool's problems; nil while this host cannot judge the pool.
    package var problems: [Problem]?
    /// The conditions that only the service loop can find.
    package var ownConditions: [Condition] = []
    /// All conditions that this host knew of a moment ago; nil while its daemon does not answer.
    package var conditions: [Condition]?

    package init() {}
}
