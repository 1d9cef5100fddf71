public import AdminProtocol

// The commands of `<run-directory>/manager.sock`; same framing as the daemon's socket.

/// What became of an operator's request so far.
public struct RequestStatus: Codable, Sendable, Equatable {
    /// How far it is.
    public enum State: String, Codable, Sendable {
        /// The master carries it out, and that stands in the record.
        case accepted
        /// It waits for the master; ask again with `vm-request`.
        case pending
    }
    /// The request's name, for `vm-request`.
    public var id: String
    /// How far it is.
    public var state: State
    /// What happens now, or what it waits for.
    public var message: String
}

/// `vm-request`: what became of a request that was still pending.
///
/// A refusal comes as an error.
public struct VMRequestCommand: AdminQuestion {
    /// How far it is.
    public typealias Reply = RequestStatus
    /// The word on the wire.
    public static let name = "vm-request"
    /// The request's name, `request` on the wire.
    public var id: String

    // `id` on the wire is the call's own number.
    private enum CodingKeys: String, CodingKey { case id = "request" }

    /// Asks for the request of this name.
    public init(id: String) { self.id = id }
}

/// `vm-register`: put a VM under the pool's care.
public struct VMRegisterCommand: AdminCommand {
    /// How far it is.
    public typealias Reply = RequestStatus
    /// The word on the wire.
    public static let name = "vm-register"
    /// The VM's name. (`name` is the command's own.)
    public var vm: String
    /// The memory it takes, in MiB.
    public var memoryMiB: Int
    /// Process driver: the program and its arguments, `program` on the wire.
    ///
    /// Give this or `definition`.
    public var command: [String]?
    /// The driver's own text.
    public var definition: String?
    /// The host to run it on first, by name.
    public var host: String?
    /// `restart`, `best-effort` or the empty word.
    public var haRestartPriority: String?
    /// Groups of the restart, 0 first; -1 last.
    public var order: Int?
    /// How long the next order waits after it runs, in seconds.
    public var startDelaySeconds: Int?
    /// False: it is registered and stays off.
    public var start: Bool?
    /// `restart` or `stay-off`.
    public var onGuestShutdown: String?
    /// VMs of one group are kept on different hosts where that is possible.
    public var antiAffinityGroup: String?
    /// The host that it is put on wherever there is a choice, by name.
    public var affinity: String?
    /// The operator, for the ledger.
    public var by: String?

    // `command` on the wire is the request's own word.
    private enum CodingKeys: String, CodingKey {
        case vm, memoryMiB, definition, host, haRestartPriority, order, startDelaySeconds, start, by
        case onGuestShutdown, antiAffinityGroup, affinity
        case command = "program"
    }

    /// A VM with these needs.
    public init(vm: String, memoryMiB: Int) {
        self.vm = vm
        self.memoryMiB = memoryMiB
    }
}

/// `vm-set`: change settings of a VM; what is left out stays as it is.
public struct VMSetCommand: AdminCommand {
    /// How far it is.
    public typealias Reply = RequestStatus
    /// The word on the wire.
    public static let name = "vm-set"
    /// The VM's name.
    public var vm: String
    /// `restart`, `best-effort` or the empty word.
    public var haRestartPriority: String?
    /// Groups of the restart, 0 first; -1 last.
    public var order: Int?
    /// How long the next order waits after it runs, in seconds.
    public var startDelaySeconds: Int?
    /// The memory it takes from its next start on, in MiB.
    public var memoryMiB: Int?
    /// `restart` or `stay-off`.
    public var onGuestShutdown: String?
    /// VMs of one group are kept apart; empty for no group.
    public var antiAffinityGroup: String?
    /// The host that it is put on wherever there is a choice, by name; empty for none.
    public var affinity: String?
    /// Whether it can run on any host.
    public var isAgile: Bool?
    /// The operator, for the ledger.
    public var by: String?

    /// No change of the VM of this name.
    public init(vm: String) { self.vm = vm }
}

/// `vm-start`: a VM ought to run.
public struct VMStartCommand: AdminCommand {
    /// How far it is.
    public typealias Reply = RequestStatus
    /// The word on the wire.
    public static let name = "vm-start"
    /// The VM's name.
    public var vm: String
    /// The host to run it on, by name; nil for the emptiest.
    public var host: String?
    /// The operator, for the ledger.
    public var by: String?

    /// Asks for the VM of this name to be started.
    public init(vm: String) { self.vm = vm }
}

/// `vm-stop`: a VM is stopped and stays off.
public struct VMStopCommand: AdminCommand {
    /// How far it is.
    public typealias Reply = RequestStatus
    /// The word on the wire.
    public static let name = "vm-stop"
    /// The VM's name.
    public var vm: String
    /// Without asking the guest.
    public var force: Bool?
    /// The operator, for the ledger.
    public var by: String?

    /// Asks for the VM of this name to be stopped.
    public init(vm: String) { self.vm = vm }
}

/// `vm-remove`: the pool forgets a VM that is off.
public struct VMRemoveCommand: AdminCommand {
    /// How far it is.
    public typealias Reply = RequestStatus
    /// The word on the wire.
    public static let name = "vm-remove"
    /// The VM's name.
    public var vm: String
    /// The operator, for the ledger.
    public var by: String?

    /// Asks for the VM of this name to be removed.
    public init(vm: String) { self.vm = vm }
}

/// `vm-list`: every VM of the pool.
public struct VMListCommand: AdminQuestion {
    /// The VMs, and how fresh that is.
    public typealias Reply = VMListReport
    /// The word on the wire.
    public static let name = "vm-list"
    /// Asks for the list.
    public init() {}
}

/// `vm-why`: why a VM is where it is, or why it does not run.
public struct VMWhyCommand: AdminQuestion {
    /// The story of the VM.
    public typealias Reply = VMWhyReport
    /// The word on the wire.
    public static let name = "vm-why"
    /// The VM's name.
    public var vm: String
    /// Asks about the VM of this name.
    public init(vm: String) { self.vm = vm }
}

/// `host-why`: what a host runs, may be running, or ran when it was lost, and what became of that.
public struct HostWhyCommand: AdminQuestion {
    /// The VMs' part of a host's story.
    public typealias Reply = HostWhyReport
    /// The word on the wire.
    public static let name = "host-why"
    /// The host, by its name in the host table.
    public var host: String
    /// Asks about the host of this name.
    public init(host: String) { self.host = host }
}

/// `ledger`: the newest lines of the restart ledger, oldest first.
public struct LedgerCommand: AdminQuestion {
    /// The lines.
    public typealias Reply = LedgerReport
    /// The word on the wire.
    public static let name = "ledger"
    /// Only lines about this machine.
    public var vm: String?
    /// Only lines with a higher number; 0 for all that are kept.
    public var since: UInt64?
    /// Asks for all lines.
    public init() {}
}

/// `manager-status`: how this host's manager is.
public struct ManagerStatusCommand: AdminQuestion {
    /// How it is.
    public typealias Reply = ManagerStatusReport
    /// The word on the wire.
    public static let name = "manager-status"
    /// Asks for it.
    public init() {}
}
