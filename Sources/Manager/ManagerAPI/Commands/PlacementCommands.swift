import DaemonAPI

/// `rule-list`: the placement rules, and which are broken.
package struct RuleListCommand: AdminQuestion {
    package typealias Reply = RuleListReport
    package static let name = "rule-list"

    package init() {}
}

package struct RuleListReport: Codable, Sendable, Equatable {
    package var rules: [PlacementRule] = []
    package var broken: [BrokenRule] = []

    package init() {}
}

/// The shutdown of all VMs and hosts of a pool.
package struct PoolShutdown: Codable, Hashable, Sendable {
    /// How long all VMs together may take to stop, in seconds; nil for the pool's `shutdown-limit`.
    package var limitSeconds: Int?
    /// Each host then powers itself off.
    package var powersOff: Bool
    /// Some VMs have not stopped in time, and the hosts no longer wait for them.
    package var isOverdue = false

    package init(limitSeconds: Int?, powersOff: Bool) {
        self.limitSeconds = limitSeconds
        self.powersOff = powersOff
    }
}
