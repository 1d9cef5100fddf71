
// Commands of `manager.sock` about the pool as a whole.

/// `pool-plan`: how many host failures the pool can take, what breaks it, and which hosts are in maintenance.
package struct PoolPlanCommand: AdminQuestion {
    /// The plan.
    package typealias Reply = PoolPlanReport
    /// The word on the wire.
    package static let name = "pool-plan"
    /// Asks for it.
    package init() {}
}

/// `pool-set`: change settings of the pool; what is left out stays as it is.
package struct PoolSetCommand: AdminCommand {
    /// How far it is.
    package typealias Reply = RequestStatus
    /// The word on the wire.
    package static let name = "pool-set"
    /// The changes.
    package var wish: PoolSettingsChange
    /// The operator, for the ledger.
    package var by: String?
    /// Asks for these changes.
    package init(_ wish: PoolSettingsChange) { self.wish = wish }
}

/// `pool-rearm`: this host switches high availability on again after a while.
package struct RearmCommand: AdminCommand {
    /// What happens now.
    package typealias Reply = Accepted
    /// The word on the wire.
    package static let name = "pool-rearm"
    /// In how many seconds; nil forgets it.
    package var afterSeconds: Int?
    /// The operator, for the record.
    package var by: String?

    /// Asks for it in so many seconds.
    package init(afterSeconds: Int?, by: String?) { (self.afterSeconds, self.by) = (afterSeconds, by) }
}

/// `statefile-try`: every host is to try another statefile; `host-list` shows what each found.
package struct StatefileTrialCommand: AdminCommand {
    /// What happens now.
    package typealias Reply = Accepted
    /// The word on the wire.
    package static let name = "statefile-try"
    /// What is to be tried.
    package var trial: StatefileTrial
    /// Asks for it.
    package init(_ trial: StatefileTrial) { self.trial = trial }
}

/// `pool-export`: everything that operators have told the pool.
package struct PoolExportCommand: AdminCommand {
    /// The backup.
    package typealias Reply = PoolBackup
    /// The word on the wire.
    package static let name = "pool-export"
    /// Asks for it.
    package init() {}
}

/// `pool-import`: bring in VMs and settings from a backup.
package struct PoolImportCommand: AdminCommand {
    /// How far it is.
    package typealias Reply = RequestStatus
    /// The word on the wire.
    package static let name = "pool-import"
    /// The backup.
    package var backup: PoolBackup
    /// The operator, for the ledger.
    package var by: String?
    /// Asks to bring this in.
    package init(_ backup: PoolBackup) { self.backup = backup }
}

/// `vm-move`: a running VM goes to another host.
package struct VMMoveCommand: AdminCommand {
    /// How far it is.
    package typealias Reply = RequestStatus
    /// The word on the wire.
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
    /// How far it is.
    package typealias Reply = RequestStatus
    /// The word on the wire.
    package static let name = "host-maintenance"
    /// The host, by name.
    package var host: String
    /// Begin it, or end it.
    package var isOn: Bool
    /// Ending: what was moved away comes back.
    package var movesBack: Bool?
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
    /// The word on the wire.
    package static let name = "host-evacuation"
    /// The host, by name.
    package var host: String
    /// Asks about `host`.
    package init(host: String) { self.host = host }
}

/// How many host failures the pool can take.
package struct PoolPlanReport: Codable, Sendable, Equatable {
    /// The pool as the planner sees it; `plan --from` reads it.
    package var pool = SavedPool(hosts: [], vms: [])
    /// What the planner says of it.
    package var answer = PoolAnswer()
    /// How many host failures the pool is to take; nil: none were promised.
    package var failuresToTolerate: Int?
    /// The same less the hosts that are away for maintenance: what it has to be able to take now.
    ///
    /// nil where none were promised, and from managers that do not tell.
    package var failuresToTolerateNow: Int?
    /// Operations that break the plan are carried out all the same.
    package var allowsOvercommit = false
    /// The pool cannot take what it is to take.
    package var isOvercommitted = false
    /// The hosts in maintenance, and those that are not back from it yet.
    package var maintenance: [String] = []
    /// The acting master, as far as this host knows.
    package var master: String?
    /// What is wrong, in sentences.
    package var warnings: [String] = []

    /// Nothing known.
    package init() {}
}

/// Where the VMs of a host go.
package struct EvacuationReport: Codable, Sendable, Equatable {
    /// One VM.
    package struct Step: Codable, Sendable, Equatable {
        /// The VM.
        package var vm: String
        /// The host that takes it; nil when none can.
        package var target: String?
        /// Why it cannot move.
        package var reason: String?
        /// It moves at this moment.
        package var isMoving: Bool

        /// The VM with these fields.
        package init(vm: String, target: String?, reason: String?, isMoving: Bool = false) {
            (self.vm, self.target, self.reason, self.isMoving) = (vm, target, reason, isMoving)
        }
    }
    /// The host.
    package var host = ""
    /// The VMs that are there still, in the order in which they move.
    package var steps: [Step] = []
    /// It is in maintenance.
    package var isInMaintenance = false
    /// It is a member of the liveset.
    package var isMember = false
    /// Why it would not be taken into maintenance now; nil when it would, or is in maintenance.
    package var refusal: String?

    /// Nothing known.
    package init() {}
}

/// Changes of the pool's settings; nil leaves one as it is.
package struct PoolSettingsChange: Codable, Hashable, Sendable {
    /// How many host failures the pool is to take; below zero: no promise, and nothing is refused for it.
    package var failuresToTolerate: Int?
    /// Operations that break the plan are carried out all the same.
    package var allowsOvercommit: Bool?
    /// The most VMs that move at once.
    package var parallelMoves: Int?
    /// How long a guest is given to stop by itself before it is stopped, in seconds.
    package var stopGraceSeconds: Int?

    /// No change.
    package init() {}
}
