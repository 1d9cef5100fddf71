package import AdminProtocol
package import PoolModel

/// The clocks and probes of the host that a manager runs on.
///
/// No call blocks.
package protocol HostPort {
    func now() -> MonotonicInstant
    /// Seconds since 1970. They are shown to people and decide nothing.
    var wallSeconds: Int64 { get }
    /// The disk paths among `wanted` that this host does not have.
    func missingStorages(of wanted: Set<String>) -> Set<String>
    /// Whether this host can use another statefile; nil while the test runs.
    func answer(to trial: StatefileTrial) -> StatefileTrialAnswer?
}
