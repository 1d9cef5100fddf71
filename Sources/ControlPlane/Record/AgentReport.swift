public import HypervisorAPI

/// A VM that runs on a host, is being started or stopped there, or may be.
public struct RunningGuest: Codable, Hashable, Sendable {
    /// The VM.
    public var name: String
    /// The order that started it.
    public var orderID: StartOrderID?
    /// How far it is.
    public var state: Guest.State
    /// The memory it takes, in MiB.
    public var memoryMiB: Int
    /// What the hypervisor calls it: `pid 4711`.
    public var detail: String
    /// For one that comes in: where its present host has to send it; nil while it is not ready.
    public var address: String?
    /// Why it cannot be handed over to another host; nil when it can.
    public var migrationBlocker: String?

    /// The guest with these fields.
    public init(name: String, orderID: StartOrderID?, state: Guest.State, memoryMiB: Int, detail: String) {
        self.name = name
        self.orderID = orderID
        self.state = state
        self.memoryMiB = memoryMiB
        self.detail = detail
    }
}

/// What became of an order on the host that it was for; once reported, the order is never carried out again.
public struct StartOrderResult: Codable, Hashable, Sendable {
    /// How it went.
    public enum Outcome: String, Codable, Sendable {
        /// It could not be started.
        case failed
        /// It ran and crashed, or nobody knows why it ended.
        case ended
        /// Its guest shut itself down.
        case shutDown = "shut-down"
        /// Somebody took it away: its memory waits in a file, or went to a host of his own choice.
        case saved
        /// It was handed over to the next host and never runs here again by this order.
        case migratedOut = "handed-over"
        /// Said by the host that runs the VM, of the order on the other host: the handover did not come
        /// about.
        case notMigrated = "not-handed-over"
        /// It ran and was stopped on request.
        case stopped
    }
    /// The order.
    public var orderID: StartOrderID
    /// The VM.
    public var vm: String
    /// How it went.
    public var outcome: Outcome
    /// How long it ran, in seconds; 0 for a start that failed.
    public var ranSeconds: Int64
    /// In words.
    public var text: String

    /// The result with these fields.
    public init(orderID: StartOrderID, vm: String, outcome: Outcome, ranSeconds: Int64, text: String) {
        self.orderID = orderID
        self.vm = vm
        self.outcome = outcome
        self.ranSeconds = ranSeconds
        self.text = text
    }
}

/// What one host's manager says of its host: the evidence on which the master decides ([ACT-1], [ACT-3]).
public struct AgentReport: Codable, Hashable, Sendable {
    /// The host's row.
    public var host: Int
    /// The boot in which it was written.
    public var boot: String
    /// The admitted incarnation number; 0 when the host was not admitted in this life.
    public var number: UInt32 = 0
    /// The newest epoch that this manager has seen its host adopt: it starts nothing for an earlier one any
    /// more.
    public var epoch: UInt64 = 0
    /// The newest record that it acts on: it acts on nothing older any more.
    public var seen = RecordVersion.zero
    /// What runs, with every start begun or pending.
    public var running: [RunningGuest] = []
    /// What became of the orders that the record still holds.
    public var results: [StartOrderResult] = []
    /// Per VM: why an order of this epoch waits here.
    public var waiting: [String: String] = [:]
    /// The memory for guests on this host, in MiB; 0 while it takes none.
    public var totalMiB = 0
    /// What operators asked through this host and the master has not answered yet.
    public var requests: [ManagerRequest] = []
    /// Counts on while the manager lives, so that others see that it does.
    public var beat: UInt64 = 0
    /// This host's clock at that beat, in seconds since 1970.
    public var beatWallSeconds: Int64?
    /// What the host is like; nil from a manager that does not tell.
    public var facts: HostFacts?
    /// Another statefile that every host is to try; nil when nobody asked for that through this host.
    public var trial: StatefileTrial?

    /// A report that says nothing yet.
    public init(host: Int, boot: String) {
        self.host = host
        self.boot = boot
    }

    /// Whether the host runs the VM, or may be.
    public func runs(_ vm: String) -> Bool { running.contains { $0.name == vm } }

    /// What became of an order.
    public func result(of orderID: StartOrderID) -> StartOrderResult? { results.first { $0.orderID == orderID } }
}
