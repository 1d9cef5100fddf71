public import AdminProtocol

// Commands of `manager.sock` about the pool as a whole.

/// `pool-plan`: how many host failures the pool can take, what breaks it, and which hosts are in maintenance.
public struct PoolPlanCommand: AdminQuestion {
    /// The plan.
    public typealias Reply = PoolPlanReport
    /// The word on the wire.
    public static let name = "pool-plan"
    /// Asks for it.
    public init() {}
}

/// `pool-set`: change settings of the pool; what is left out stays as it is.
public struct PoolSetCommand: AdminCommand {
    /// How far it is.
    public typealias Reply = RequestStatus
    /// The word on the wire.
    public static let name = "pool-set"
    /// The changes.
    public var wish: PoolSettingsChange
    /// The operator, for the ledger.
    public var by: String?
    /// Asks for these changes.
    public init(_ wish: PoolSettingsChange) { self.wish = wish }
}

/// `pool-rearm`: this host switches high availability on again after a while.
public struct RearmCommand: AdminCommand {
    /// What happens now.
    public typealias Reply = Accepted
    /// The word on the wire.
    public static let name = "pool-rearm"
    /// In how many seconds; nil forgets it.
    public var afterSeconds: Int?
    /// The operator, for the record.
    public var by: String?

    /// Asks for it in so many seconds.
    public init(afterSeconds: Int?, by: String?) { (self.afterSeconds, self.by) = (afterSeconds, by) }
}

/// `statefile-try`: every host is to try another statefile; `host-list` shows what each found.
public struct StatefileTrialCommand: AdminCommand {
    /// What happens now.
    public typealias Reply = Accepted
    /// The word on the wire.
    public static let name = "statefile-try"
    /// What is to be tried.
    public var trial: StatefileTrial
    /// Asks for it.
    public init(_ trial: StatefileTrial) { self.trial = trial }
}

/// `pool-export`: everything that operators have told the pool.
public struct PoolExportCommand: AdminCommand {
    /// The backup.
    public typealias Reply = PoolBackup
    /// The word on the wire.
    public static let name = "pool-export"
    /// Asks for it.
    public init() {}
}

/// `pool-import`: bring in VMs and settings from a backup.
public struct PoolImportCommand: AdminCommand {
    /// How far it is.
    public typealias Reply = RequestStatus
    /// The word on the wire.
    public static let name = "pool-import"
    /// The backup.
    public var backup: PoolBackup
    /// The operator, for the ledger.
    public var by: String?
    /// Asks to bring this in.
    public init(_ backup: PoolBackup) { self.backup = backup }
}

/// `vm-move`: a running VM goes to another host.
public struct VMMoveCommand: AdminCommand {
    /// How far it is.
    public typealias Reply = RequestStatus
    /// The word on the wire.
    public static let name = "vm-move"
    /// The VM's name.
    public var vm: String
    /// The host, by name; nil for the best place.
    public var host: String?
    /// The operator, for the ledger.
    public var by: String?
    /// Asks for the VM of this name to be moved.
    public init(vm: String) { self.vm = vm }
}

/// `host-maintenance`: empty a host and take it out of the liveset, or bring it back.
public struct HostMaintenanceCommand: AdminCommand {
    /// How far it is.
    public typealias Reply = RequestStatus
    /// The word on the wire.
    public static let name = "host-maintenance"
    /// The host, by name.
    public var host: String
    /// Begin it, or end it.
    public var isOn: Bool
    /// Ending: what was moved away comes back.
    public var movesBack: Bool?
    /// The operator, for the ledger.
    public var by: String?

    /// Asks for the maintenance of `host` to begin or end.
    public init(host: String, isOn: Bool) {
        self.host = host
        self.isOn = isOn
    }
}

/// `host-evacuation`: where the VMs of a host would go, or are going; changes nothing.
public struct HostEvacuationCommand: AdminCommand {
    /// The plan, and how far it is.
    public typealias Reply = EvacuationReport
    /// The word on the wire.
    public static let name = "host-evacuation"
    /// The host, by name.
    public var host: String
    /// Asks about `host`.
    public init(host: String) { self.host = host }
}

/// How many host failures the pool can take.
public struct PoolPlanReport: Codable, Sendable, Equatable {
    /// The pool as the planner sees it; `plan --from` reads it.
    public var pool = SavedPool(hosts: [], vms: [])
    /// What the planner says of it.
    public var answer = PoolAnswer()
    /// How many host failures the pool is to take; nil: none were promised.
    public var failuresToTolerate: Int?
    /// The same less the hosts that are away for maintenance: what it has to be able to take now.
    ///
    /// nil where none were promised, and from managers that do not tell.
    public var failuresToTolerateNow: Int?
    /// Operations that break the plan are carried out all the same.
    public var allowsOvercommit = false
    /// The pool cannot take what it is to take.
    public var isOvercommitted = false
    /// The hosts in maintenance, and those that are not back from it yet.
    public var maintenance: [String] = []
    /// The acting master, as far as this host knows.
    public var master: String?
    /// What is wrong, in sentences.
    public var warnings: [String] = []

    /// Nothing known.
    public init() {}
}

/// Where the VMs of a host go.
public struct EvacuationReport: Codable, Sendable, Equatable {
    /// One VM.
    public struct Step: Codable, Sendable, Equatable {
        /// The VM.
        public var vm: String
        /// The host that takes it; nil when none can.
        public var target: String?
        /// Why it cannot move.
        public var reason: String?
        /// It moves at this moment.
        public var isMoving: Bool

        /// The VM with these fields.
        public init(vm: String, target: String?, reason: String?, isMoving: Bool = false) {
            (self.vm, self.target, self.reason, self.isMoving) = (vm, target, reason, isMoving)
        }
    }
    /// The host.
    public var host = ""
    /// The VMs that are there still, in the order in which they move.
    public var steps: [Step] = []
    /// It is in maintenance.
    public var isInMaintenance = false
    /// It is a member of the liveset.
    public var isMember = false
    /// Why it would not be taken into maintenance now; nil when it would, or is in maintenance.
    public var refusal: String?

    /// Nothing known.
    public init() {}
}
