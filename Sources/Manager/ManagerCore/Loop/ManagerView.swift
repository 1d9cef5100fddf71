package import ManagerAPI
package import PoolModel

/// What the manager's loop knows at one moment, as a value for the control socket's thread.
package struct ManagerView: Sendable {
    /// This host's name.
    package var host: String
    /// Everything that was decided and read; nil before the record areas are open.
    package var core: ManagerState?
    /// The names of the hosts, by row.
    package var hosts: [String] = []
    /// The newest liveset; nil before the daemon's first answer.
    package var liveset: LivesetSnapshot?
    /// What runs here.
    package var guests: [RunningGuest] = []
    /// Memory for guests.
    package var totalMiB = 0
    /// When the daemon last answered.
    package var daemonAnsweredAt: MonotonicInstant?
    /// When the areas were last read.
    package var readAt: MonotonicInstant?
    /// When this host's area was last written.
    package var writtenAt: MonotonicInstant?
    /// What is wrong, by part.
    package var errors: [String: String] = [:]
    /// Nothing has changed lately, and nothing is due.
    package var isIdle = false
    /// Grows with each turn that is not idle.
    package var busyTurns = 0
    /// When the loop last finished a turn.
    package var turnedAt: MonotonicInstant?

    /// The view of a host that knows nothing yet.
    package init(host: String) { self.host = host }
}
