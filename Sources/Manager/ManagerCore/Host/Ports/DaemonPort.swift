package import DaemonAPI
package import ManagerAPI
package import PoolModel

/// The daemon of this host, as the manager's loop sees it.
///
/// One thread uses it; every call may block up to its timeout.
package protocol DaemonPort: AnyObject {
    /// What the daemon says of the pool at this moment.
    func liveset() throws(DaemonFailure) -> LivesetSnapshot
    /// Reports whether any guest runs here, is being started, or may be running, with the manager's beat.
    func report(_ guests: GuestsCommand) throws(DaemonFailure)
    /// May a guest be started here now, on this order? Gives the end of this host's lease ([ACT-1]).
    func permit(epoch: UInt64, masterNumber: UInt32) throws(StartRefusal) -> MonotonicInstant
    /// Asks the daemon to leave the liveset ([LEAVE-1]).
    func leave(by: String) throws(DaemonFailure)
    /// Asks a daemon that has left to join again, and one that is leaving to stay.
    func rejoin() throws(DaemonFailure)
    /// Asks for a view in which this host, called `host`, is the master ([VIEW-6]).
    func claimMastership(host: String, why: String) throws(DaemonFailure)
    /// Makes this host fence itself, so that a guest's writes are over ([WRITE-2]).
    func fence(hasLostDisk: Bool) throws(DaemonFailure)
}

/// The daemon did not answer.
package struct DaemonFailure: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    /// The code of the daemon's refusal; nil if it has not answered.
    package var code: AdminErrorCode?

    package init(_ description: String) { self.description = description }
}
