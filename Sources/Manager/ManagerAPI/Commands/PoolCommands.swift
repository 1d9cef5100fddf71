package import DaemonAPI

// Commands of `manager.sock` about the pool as a whole.

/// `pool-plan`: the host failures that the pool tolerates, what breaks the plan, and hosts in maintenance.
package struct PoolPlanCommand: AdminQuestion {
    package typealias Reply = PoolPlanReport
    package static let name = "pool-plan"

    /// Only `PoolPlanReport.pool` and the failures to tolerate are wanted, as of this moment.
    package var isFresh = false

    package init(isFresh: Bool = false) { self.isFresh = isFresh }
}

/// `pool-get`: the settings in the pool record.
///
/// The address of a receiver may be a secret, so only root may ask.
package struct PoolGetCommand: AdminCommand {
    package typealias Reply = RecordSettings
    package static let name = "pool-get"

    package init() {}
}

/// `pool-rearm`: this host switches high availability on again after a while.
package struct RearmCommand: AdminCommand {
    package typealias Reply = Accepted
    package static let name = "pool-rearm"
    /// The delay in seconds; nil cancels the plan.
    package var afterSeconds: Int?
    /// The operator, for the log.
    package var by: String?

    package init(afterSeconds: Int?, by: String?) {
        self.afterSeconds = afterSeconds
        self.by = by
    }
}

/// `pool-export`: everything that operators have configured in the pool.
package struct PoolExportCommand: AdminCommand {
    package typealias Reply = PoolBackup
    package static let name = "pool-export"
    package init() {}
}

/// `host-evacuation`: where the VMs of a host would go, or are going; changes nothing.
package struct HostEvacuationCommand: AdminCommand {
    package typealias Reply = EvacuationReport
    package static let name = "host-evacuation"
    package var host: String
    /// As in `MaintenanceRequest`.
    package var restarts = false
    /// Report whether `pool reboot` would be refused.
    package var reboots = false

    package init(host: String) { self.host = host }
}

/// How many host failures the pool can tolerate.
package struct PoolPlanReport: Codable, Sendable, Equatable {
    /// The pool as the planner sees it.
    package var pool = SavedPool(hosts: [], vms: [])
    package var answer = PoolAnswer()
    /// The host failures to tolerate; nil if none are configured.
    package var failuresToTolerate: Int?
    /// The failures to tolerate, minus the hosts that are away for maintenance.
    ///
    /// It is nil if none are configured or the manager does not report it.
    package var failuresToTolerateNow: Int?
    /// Operations that break the plan are carried out anyway.
    package var allowsOvercommit = false
    /// The pool cannot tolerate the configured failures.
    package var isOvercommitted = false
    package var recordCapacity: RecordCapacity?
    /// The hosts in maintenance, and those that are not back from it yet.
    package var maintenance: [String] = []
    /// The acting master, as far as this host knows.
    package var master: String?
    package var warnings: [String] = []

    package init() {}
}

/// Where the VMs of a host go.
package struct EvacuationReport: Codable, Sendable, Equatable {
    package struct Step: Codable, Sendable, Equatable {
        package var vm: String
        /// The host that takes the VM; nil when none can.
        package var target: String?
        /// Why the VM cannot move.
        package var reason: String?
        /// The VM moves at this moment.
        package var isMoving: Bool
        /// The VM is shut down, and restarted on `target`; if that is `host` itself, when it is back.
        package var isRestart = false
        /// What must end before the VM migrates.
        package var waitsFor: String?
        /// Why the VM's last migration has failed.
        package var failure: String?
        /// The pool does not try to migrate the VM again.
        package var isGivenUp = false

        package init(vm: String, target: String?, reason: String?, isMoving: Bool = false) {
            self.vm = vm
            self.target = target
            self.reason = reason
            self.isMoving = isMoving
        }
    }
    package var host = ""
    /// The remaining VMs, in migration order.
    package var steps: [Step] = []
    package var isInMaintenance = false
    package var isMember = false
    /// Why maintenance would be refused now; nil if it would be accepted or has begun.
    package var refusal: String?
    /// How long the evacuation for a shutdown takes at most, in seconds.
    package var shutdownSeconds: Int?
    /// The pool's VMs that run, stop or arrive there.
    package var heldVMs: [String]?
    /// The host's shutdown has been announced.
    package var isShuttingDown = false
    /// Why the host must keep serving its storage for now; a shutdown waits until this is nil.
    package var dutyObstacle: String?
    /// What could not be checked about the storage that the host serves.
    package var dutyNotChecked: String?
    /// By VM: how it has left the host since the maintenance began, as words that follow the VM's name.
    package var outcomes: [String: String]?

    package init() {}
}
