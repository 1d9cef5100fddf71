package import ManagerAPI
package import PoolModel

/// A host on which VMs may be placed, with the memory that is left for them.
package struct PlannerHost: Hashable, Sendable {
    /// The host's row.
    package var index: HostIndex
    /// The host's name, for reasons.
    package var name: String
    /// Memory not taken by any VM that runs or may run there, in MiB; below zero when overcommitted.
    package var freeMiB: Int
    /// The host is a member and not in maintenance, so later failures and restarts can concern it.
    package var isInService = true

    /// The host with this much memory left.
    package init(index: HostIndex, name: String, freeMiB: Int) {
        self.index = index
        self.name = name
        self.freeMiB = freeMiB
    }
}

/// A VM that needs a host.
package struct PlannerVM: Hashable, Sendable {
    /// The VM's name, unique in the pool.
    package var name: String
    /// The memory the VM takes where it runs, in MiB.
    package var memoryMiB: Int
    /// The VM's class and order: lower ranks get scarce memory first.
    package var rank: PlannerRank
    /// The first choice: the host that the operator named for this start, or the VM's previous host.
    package var preferred: HostIndex?
    /// The last choice: hosts whose standby checks are worse than those of another host.
    package var avoided = HostSet()
    /// Hosts the VM must not go to for now, each with the reason.
    package var barred: [HostIndex: HostObstacle]

    /// The VM with these needs.
    package init(
        name: String,
        memoryMiB: Int,
        rank: PlannerRank,
        preferred: HostIndex? = nil,

        barred: [HostIndex: HostObstacle] = [:]
    ) {
        self.name = name
        self.memoryMiB = memoryMiB
        self.rank = rank
        self.preferred = preferred
        self.barred = barred
    }
}

/// Which VMs come first when memory is scarce: `restart` before `best-effort`, then the lower order.
package struct PlannerRank: Hashable, Comparable, Sendable {
    /// Whether the VM only gets the memory that protected VMs leave.
    package var isBestEffort: Bool
    /// The VM's `order`; 0 comes first, a negative order last.
    package var order: Int

    /// The rank of a VM of this class and order.
    package init(isBestEffort: Bool, order: Int) {
        self.isBestEffort = isBestEffort
        self.order = order
    }

    private var position: Int { order < 0 ? .max : order }

    /// Whether `left` gets scarce memory before `right`.
    package static func < (left: PlannerRank, right: PlannerRank) -> Bool {
        left.isBestEffort == right.isBestEffort ? left.position < right.position : right.isBestEffort
    }
}
