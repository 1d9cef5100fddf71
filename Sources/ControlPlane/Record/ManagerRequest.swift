public import HypervisorAPI

/// What an operator asks of the pool's record, through the manager of any host.
public struct ManagerRequest: Codable, Hashable, Sendable {
    /// What is asked.
    public enum Kind: Codable, Hashable, Sendable {
        /// Put a VM under the pool's care.
        case register(Registration)
        /// Change its settings.
        case set(VMSettingsChange)
        /// It ought to run; where, if the operator says.
        case start(name: String, host: Int?)
        /// It ought to be off; `isForced`: without asking the guest.
        case stop(name: String, isForced: Bool)
        /// Forget it; it must be off.
        case remove(name: String)
        /// Move it while it runs; to the best place unless the operator names one.
        case move(name: String, host: Int?)
        /// Change how the pool as a whole restarts.
        case pool(PoolSettingsChange)
        /// Take a host into maintenance, or end that.
        case maintenance(MaintenanceRequest)
        /// Bring in VMs and settings from a backup.
        case restore(PoolBackup)
    }
    /// Unique: host, run of its manager, count.
    public var id: String
    /// Who asks, for the ledger.
    public var by: String
    /// What.
    public var kind: Kind

    /// The request with these fields.
    public init(id: String, by: String, kind: Kind) {
        self.id = id
        self.by = by
        self.kind = kind
    }

    /// The VM that it is about; a word for the pool where it is about none.
    public var vm: String {
        switch kind {
        case .register(let registration): registration.name
        case .set(let settings): settings.name
        case .start(let name, _): name
        case .stop(let name, _): name
        case .remove(let name): name
        case .move(let name, _): name
        case .pool, .maintenance, .restore: "(pool)"
        }
    }

    /// The VM that has to be there already; nil where the request presupposes none.
    var presupposed: String? {
        switch kind {
        case .set, .start, .stop, .remove, .move: vm
        case .register, .pool, .maintenance, .restore: nil
        }
    }
}

/// A VM to be put under the pool's care.
public struct Registration: Codable, Hashable, Sendable {
    /// Its name.
    public var name: String
    /// The memory it takes, in MiB.
    public var memoryMiB: Int
    /// The driver's own text.
    public var definition: String
    /// What happens when its host is lost.
    public var priority = RestartPriority.unprotected
    /// Groups of the restart.
    public var order = 0
    /// How long the next order waits after it runs, in seconds.
    public var startDelaySeconds = 0
    /// Where it should run first; nil for the emptiest host.
    public var host: Int?
    /// Start it at once.
    public var isStarted = true
    /// What happens when its guest shuts itself down; nil: it is started again.
    public var onGuestShutdown: GuestShutdownRule?
    /// VMs of one group are kept on different hosts where that is possible.
    public var antiAffinityGroup: String?
    /// The row of the host that it is put on wherever there is a choice.
    public var affinity: Int?
    /// Why it cannot run on another host; nil when it can.
    public var migrationBlocker: String?
    /// What it needs of a host besides memory: told by the driver of the host that takes the request.
    public var needs: GuestNeeds?

    /// A VM with the defaults for everything that is a choice.
    public init(name: String, memoryMiB: Int, definition: String) {
        self.name = name
        self.memoryMiB = memoryMiB
        self.definition = definition
    }
}

/// Changes of a VM's settings; nil leaves one as it is.
public struct VMSettingsChange: Codable, Hashable, Sendable {
    /// The VM.
    public var name: String
    /// What happens when its host is lost.
    public var priority: RestartPriority?
    /// Groups of the restart.
    public var order: Int?
    /// How long the next order waits after it runs, in seconds.
    public var startDelaySeconds: Int?
    /// The memory it takes, in MiB, from its next start on.
    public var memoryMiB: Int?
    /// What happens when its guest shuts itself down.
    public var onGuestShutdown: GuestShutdownRule?
    /// VMs of one group are kept apart; empty for no group.
    public var antiAffinityGroup: String?
    /// The row of the host that it is put on wherever there is a choice; below zero for none.
    public var affinity: Int?
    /// Whether it can run on any host.
    public var isAgile: Bool?

    /// No change.
    public init(name: String) { self.name = name }
}

/// Changes of the pool's settings; nil leaves one as it is.
public struct PoolSettingsChange: Codable, Hashable, Sendable {
    /// How many host failures the pool is to take; below zero: no promise, and nothing is refused for it.
    public var failuresToTolerate: Int?
    /// Operations that break the plan are carried out all the same.
    public var allowsOvercommit: Bool?
    /// The most VMs that move at once.
    public var parallelMoves: Int?
    /// How long a guest is given to stop by itself before it is stopped, in seconds.
    public var stopGraceSeconds: Int?

    /// No change.
    public init() {}
}

/// A host's maintenance, begun or ended.
public struct MaintenanceRequest: Codable, Hashable, Sendable {
    /// The host's row.
    public var host: Int
    /// Begin it, or end it.
    public var isOn: Bool
    /// Ending: what was moved away comes back.
    public var movesBack = false

    /// The wish for `host`.
    public init(host: Int, isOn: Bool) {
        self.host = host
        self.isOn = isOn
    }
}

/// What the master made of a request.
public struct RequestAnswer: Codable, Hashable, Sendable {
    /// The request.
    public var id: String
    /// Whether it was carried out, or is being.
    public var isAccepted: Bool
    /// What happens now, or why not.
    public var text: String
    /// Refused because there is no VM of that name; nil for false, and from masters that do not tell.
    public var isUnknownVM: Bool?

    /// The answer with these fields.
    public init(id: String, isAccepted: Bool, text: String) {
        self.id = id
        self.isAccepted = isAccepted
        self.text = text
    }
}
