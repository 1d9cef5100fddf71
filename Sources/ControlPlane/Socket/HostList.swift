public import AdminProtocol

/// `host-list`: every host of the pool, as its own manager describes it.
public struct HostListCommand: AdminQuestion {
    /// The hosts, and how fresh that is.
    public typealias Reply = HostListReport
    /// The word on the wire.
    public static let name = "host-list"
    /// Asks for the list.
    public init() {}
}

/// Every host of the pool.
public struct HostListReport: Codable, Sendable, Equatable {
    /// The hosts, in the order of the host table.
    public var hosts: [HostSummary] = []
    /// What keeps the list from being fresh, or VMs from being started; empty when all is well.
    public var warnings: [String] = []

    /// Nothing known.
    public init() {}
}

/// One host, for lists.
public struct HostSummary: Codable, Sendable, Equatable {
    /// Its name.
    public var name = ""
    /// `member`, `joining`, `left`, `disabled` and the other words of its daemon; `silent` while its manager
    /// says nothing; `removed` while it is not certified dead, `lost` from then on.
    public var state = ""
    /// It is the master of the pool.
    public var isMaster = false
    /// It takes no VMs, and leaves once it is empty.
    public var isInMaintenance = false
    /// How many VMs run there, or may.
    public var vmCount = 0
    /// Its memory for VMs, and what is left of it, in MiB.
    public var totalMiB = 0
    /// What no VM takes, in MiB.
    public var freeMiB = 0
    /// Milliseconds since its manager wrote last; nil for never.
    public var reportAgeMilliseconds: Int64?
    /// How far its clock is ahead of the clock of the host that answers, in seconds, to 10 s or so.
    public var clockAheadSeconds: Int64?
    /// What it says of itself; nil while its manager is silent, or does not tell.
    public var facts: HostFacts?
    /// Why it takes no VMs; nil when it does.
    public var objection: String?

    /// Nothing known.
    public init() {}
}
