package import DaemonAPI

// Commands of `manager.sock` about the pool as a whole.

/// `pool-plan`: the host failures that the pool tolerates, what breaks the plan, and hosts in maintenance.
package struct PoolPlanCommand: AdminQuestion {
    /// The plan.
    package typealias Reply = PoolPlanReport
    package static let name = "pool-plan"

    /// Only `PoolPlanReport.pool` and the failures to tolerate are wanted, as of this moment.
    package var isFresh: Bool?

    package init(isFresh: Bool? = nil) { self.isFresh = isFresh }
}

/// `pool-set`: change settings of the pool; what is left out stays as it is.
package struct PoolSetCommand: AdminCommand {
    /// The current state.
    package typealias Reply = RequestStatus
    package static let name = "pool-set"
    /// The changes.
    package var request: PoolSettingsChange
    /// The operator, for the ledger.
    package var by: String?
    /// Asks for these changes.
    package init(_ request: PoolSettingsChange) { self.request = request }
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

/// `statefile-try`: every host tests another statefile.
package struct StatefileTrialCommand: AdminCommand {
    /// A host that cannot use it refuses, and says why.
    package typealias Reply = RequestStatus
    package static let name = "statefile-try"
    /// The statefile to test.
    package var trial: StatefileTrial
    package init(_ trial: StatefileTrial) { self.trial = trial }
}

/// `pool-export`: everything that operators have configured in the pool.
package struct PoolExportCommand: AdminCommand {
    /// The backup.
    package typealias Reply = PoolBackup
    package static let name = "pool-export"
    package init() {}
}

/// `pool-import`: import VMs and settings from a backup.
package struct PoolImportCommand: AdminCommand {
    /// The current state.
    package typealias Reply = RequestStatus
    package static let name = "pool-import"
    /// The backup.
    package var backup: PoolBackup
    /// The operator, for the ledger.
    package var by: String?
    package init(_ backup: PoolBackup) { self.backup = backup }
}

/// `vm-move`: migrate a running VM to another host.
package struct VMMoveCommand: AdminCommand {
    /// The current state.
    package typealias Reply = RequestStatus
    package static let name = "vm-move"
    /// The VM's name.
    package var vm: String
    /// The host, by name; nil for the best place.
    package var host: String?
    /// The operator, for the ledger.
    package var by: String?
    /// Asks for the VM of this name to be moved.
    package init(vm: String) { self.vm = vm }
}

/// `host-maintenance`: empty a host and take it out of the liveset, or bring it back.
package struct HostMaintenanceCommand: AdminCommand {
    /// The current state.
    package typealias Reply = RequestStatus
    package static let name = "host-maintenance"
    /// The host, by name.
    package var host: String
    /// True begins maintenance; false ends it.
    package var isOn: Bool
    /// When maintenance ends, migrate the evacuated VMs back.
    package var movesBack: Bool?
    /// The host shuts down: VMs that cannot migrate are stopped, and the maintenance ends with its next boot.
    package var isShutdown: Bool?
    /// Only notes that the host, if it is in maintenance, is switched off.
    package var confirmsOff: Bool?
    /// VMs that cannot migrate are shut down, and restarted on other hosts.
    package var restarts: Bool?
    /// All hosts shut down, or no longer do so.
    package var poolShutdown: PoolShutdown?
    /// For `fence verify`: the host is emptied, and stays a member.
    package var staysMember: Bool?
    /// The host may go although Ceph cannot do without it.
    package var ignoresCeph: Bool?
    /// The operator, for the ledger.
    package var by: String?

    /// Asks for the maintenance of `host` to begin or end.
    package init(host: String, isOn: Bool) {
        self.host = host
        self.isOn = isOn
    }
}

/// `host-evacuation`: where the VMs of a host would go, or are going; changes nothing.
package struct HostEvacuationCommand: AdminCommand {
    /// The plan, and how far it is.
    package typealias Reply = EvacuationReport
    package static let name = "host-evacuation"
    /// The host, by name.
    package var host: String
    /// As in `HostMaintenanceCommand`.
    package var restarts: Bool?

    /// Asks about `host`.
    package init(host: String) { self.host = host }
}

/// How many host failures the pool can tolerate.
package struct PoolPlanReport: Codable, Sendable, Equatable {
    /// The pool as the planner sees it; `pool status --from` reads it.
    package var pool = SavedPool(hosts: [], vms: [])
    /// What the planner says of it.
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
    package var room: RecordRoom?
    /// The hosts in maintenance, and those that are not back from it yet.
    package var maintenance: [String] = []
    /// The acting master, as far as this host knows.
    package var master: String?
    /// What is wrong, as text.
    package var warnings: [String] = []

    package init() {}
}

/// Where the VMs of a host go.
package struct EvacuationReport: Codable, Sendable, Equatable {
    /// One VM.
    package struct Step: Codable, Sendable, Equatable {
        package var vm: String
        /// The host that takes it; nil when none can.
        package var target: String?
        /// Why it cannot move.
        package var reason: String?
        /// It moves at this moment.
        package var isMoving: Bool
        /// What a shutdown of the host does to it.
        package var atShutdown: String?
        /// It is shut down, and restarted on `target`.
        package var isRestart: Bool?
        /// What must end before it migrates.
        package var waitsFor: String?
        /// Why its last migration has failed.
        package var failure: String?
        /// The pool does not try to migrate it again.
        package var isGivenUp: Bool?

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
    /// It is in maintenance.
    package var isInMaintenance = false
    /// It is a member of the liveset.
    package var isMember = false
    /// Why maintenance would be refused now; nil if it would be accepted or has begun.
    package var refusal: String?
    /// How long the evacuation for a shutdown takes at most, in seconds.
    package var shutdownSeconds: Int?
    /// The pool's VMs that run, stop or arrive there.
    package var heldVMs: [String]?
    /// Its shutdown has been announced.
    package var isShuttingDown: Bool?
    /// Why Ceph cannot do without the host now; a shutdown waits for that.
    package var cephObjection: String?
    /// What Ceph could not be asked about the host.
    package var cephNotChecked: String?
    /// By VM: how each has left since the maintenance began, to follow its name.
    package var outcomes: [String: String]?

    package init() {}
}
