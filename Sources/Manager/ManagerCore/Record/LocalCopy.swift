package import ManagerAPI

/// What a host keeps on its own disk, so that the pool's knowledge outlives the statefile ([REC-2]).
package struct LocalCopy: Codable, Sendable {
    /// The boot in which the copy was written.
    package var boot: String
    /// The names of the hosts, by row.
    package var hosts: [String]
    /// This host's row.
    package var own: Int
    /// The newest record that this host has adopted.
    package var record: PoolRecord
    /// The changes of this host's guests that the record does not have yet.
    package var drifts: [HypervisorReport.Drift] = []
    /// The changes of disks among this host's VMs that have no start order.
    var edits: [NewDefinition] = []
    /// The orders whose guests ran on when the manager was stopped.
    package var unwatched: [StartOrderID] = []
    package var homes: HomeStore?
    /// As in `HypervisorReport`.
    var stalls: [GuestStall]?

    package init(boot: String, hosts: [String], own: Int, record: PoolRecord) {
        self.boot = boot
        self.hosts = hosts
        self.own = own
        self.record = record
    }
}

/// The file that holds a host's `LocalCopy`.
package protocol LocalCopyPort: AnyObject {
    /// What the file held when this run began; nil if it is missing, damaged or from another pool.
    var inherited: LocalCopy? { get }
    /// Replaces the file soon; it does not block.
    func save(_ copy: LocalCopy)
    /// Why the last write failed; nil if it did not.
    var error: String? { get }
}
