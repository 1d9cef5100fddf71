package import DaemonAPI
package import ManagerAPI
package import PoolModel

/// The clocks and probes of the host that a manager runs on.
///
/// No call blocks.
package protocol HostPort {
    func now() -> MonotonicInstant
    /// Seconds since 1970. No safety rule depends on them.
    var wallSeconds: Int64 { get }
    /// The disk paths among `wanted` that this host does not have; its guests write to those `inUse`.
    func missingStorages(of wanted: Set<String>, inUse: Set<String>) -> MissingStorages
    /// The servers of the statefile and of what `gatePassages` has examined; any one of them is enough.
    func servers(statefile: String) -> StorageServers
    /// Whether writes to these paths and servers pass the gate; it leaves out those not examined yet.
    func gatePassages(of wanted: Set<String>) -> [String: GatePassage]
    /// Runs a readiness check for the VM of an order, and returns whether it has passed.
    func isReady(_ check: ReadinessCheck, vm: String, orderID: StartOrderID) -> Bool
    /// Tells the service manager that the loop is not hung.
    func showLife()
    /// Asks the service manager to power the host off or to reboot it; returns why it does not.
    ///
    /// It may wait for two seconds.
    func shutDown(reboots: Bool) -> String?
}
