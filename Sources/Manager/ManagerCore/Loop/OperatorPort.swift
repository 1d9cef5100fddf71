package import ManagerAPI

/// Brings operators' requests to the manager's loop, and takes its answers and its state back.
package protocol OperatorPort: AnyObject {
    /// What the service loop has published last.
    var services: ServiceView { get }
    /// Removes the requests to hosts, and up to `count` of the oldest requests to the master.
    func takeInbox(most count: Int) -> [HostRequest]
    func settle(_ answer: HostAnswer)
    func publish(_ view: ManagerView)
}
