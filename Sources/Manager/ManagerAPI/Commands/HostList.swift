package import DaemonAPI

/// `host-list`: every host of the pool, as its own manager describes it.
package struct HostListCommand: AdminQuestion {
    package typealias Reply = HostListReport
    package static let name = "host-list"
    package init() {}
}

/// Every host of the pool.
package struct HostListReport: Codable, Sendable, Equatable {
    /// The hosts, in the order of the host table.
    package var hosts: [HostSummary] = []
    /// Why the list may be stale or VMs cannot start; empty when all is well.
    package var warnings: [String] = []

    package init() {}
}

package struct HostSummary: Codable, Sendable, Equatable {
    /// The daemon's phase, or what stands in for it.
    package enum State: String, Codable, CaseIterable, Sendable {
        case empty, joining, member, leaving, left, fenced, unguarded, disabled
        case quarantined = "quarantined"
        /// The host's manager does not report.
        case silent
        /// The host is out of the pool, and may still run VMs.
        case removed
        /// The host is out of the pool, and runs no VM.
        case lost
        /// The answering host cannot tell.
        case unknown

        package init(_ phase: PhaseWord) { self = State(rawValue: phase.rawValue) ?? .unknown }
    }

    package var name = ""
    package var state = State.unknown
    package var isMaster = false
    /// The host takes no VMs, and leaves once it is empty.
    package var isInMaintenance = false
    /// How many VMs run there, or may.
    package var vmCount = 0
    /// The host's memory for VMs, in MiB.
    package var totalMiB = 0
    /// The free memory, in MiB.
    package var freeMiB = 0
    /// Milliseconds since the host's manager wrote last; nil for never.
    package var reportAgeMilliseconds: Int64?
    /// How far the host's clock is ahead of the answering host's clock, in seconds; accurate to about 10 s.
    package var clockAheadSeconds: Int64?
    /// What the host reports about itself; nil while its manager is silent, or does not report it.
    package var facts: HostFacts?
    /// What `host set` has set; nil if nothing.
    package var settings: [String: String]?
    /// Why the host takes no VMs; nil when it does.
    package var obstacle: Reason?

    package init() {}
}
