package import ManagerAPI

/// Brings operators' requests to the manager's loop, and takes its answers and its state back.
package protocol OperatorPort: AnyObject {
    /// What the service loop has published last.
    var services: ServiceView { get }
    /// Removes the requests to hosts, and up to `count` of the oldest requests to the master.
    func consumeInbox(most count: Int) -> [HostRequest]
    /// The rows whose areas have changed, if the daemon has woken the manager since the last call.
    func consumeWakeUp() -> Set<Int>?

    func settle(_ answer: HostAnswer)
    func publish(_ view: ManagerView)
}
