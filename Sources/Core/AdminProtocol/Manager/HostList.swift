
/// `host-list`: every host of the pool, as its own manager describes it.
package struct HostListCommand: AdminQuestion {
    /// The hosts, and how fresh that is.
    package typealias Reply = HostListReport
    /// The word on the wire.
    package static let name = "host-list"
    /// Asks for the list.
    package init() {}
}

/// Every host of the pool.
package struct HostListReport: Codable, Sendable, Equatable {
    /// The hosts, in the order of the host table.
    package var hosts: [HostSummary] = []
    /// What keeps the list from being fresh, or VMs from being started; empty when all is well.
    package var warnings: [String] = []

    /// Nothing known.
    package init() {}
}

/// One host, for lists.
package struct HostSummary: Codable, Sendable, Equatable {
    /// Its name.
    package var name = ""
    /// `member`, `joining`, `left`, `disabled` and the other words of its daemon; `silent` while its manager
    /// says nothing; `removed` while it is not certified dead, `lost` from then on.
    package var state = ""
    /// It is the master of the pool.
    package var isMaster = false
    /// It takes no VMs, and leaves once it is empty.
    package var isInMaintenance = false
    /// How many VMs run there, or may.
    package var vmCount = 0
    /// Its memory for VMs, and what is left of it, in MiB.
    package var totalMiB = 0
    /// What no VM takes, in MiB.
    package var freeMiB = 0
    /// Milliseconds since its manager wrote last; nil for never.
    package var reportAgeMilliseconds: Int64?
    /// How far its clock is ahead of the clock of the host that answers, in seconds, to 10 s or so.
    package var clockAheadSeconds: Int64?
    /// What it says of itself; nil while its manager is silent, or does not tell.
    package var facts: HostFacts?
    /// Why it takes no VMs; nil when it does.
    package var objection: String?

    /// Nothing known.
    package init() {}
}
