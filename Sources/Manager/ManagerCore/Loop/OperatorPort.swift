package import ManagerAPI
package import PoolModel

/// Brings operators' requests to the manager's loop, and takes its answers and its state back.
package protocol OperatorPort: AnyObject {
    /// The latest survey of this host; nil before the first one.
    var facts: HostFacts? { get }
    /// The statefile that an operator wants every host to test.
    func trial(now: MonotonicInstant) -> StatefileTrial?
    /// Removes up to `count` of the oldest requests. Each comes with the time of its arrival.
    func takeInbox(most count: Int) -> [(request: ManagerRequest, at: MonotonicInstant)]
    func settle(_ answer: ManagerAnswer)
    func publish(_ view: ManagerView)
}
