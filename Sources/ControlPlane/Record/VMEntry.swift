public import HypervisorAPI

/// What happens to a VM whose host was lost: the operator's `ha-restart-priority`.
public enum RestartPriority: String, Codable, Sendable, CaseIterable {
    /// Protected: restarted before all others, for ever, until it runs.
    case restart
    /// Restarted with what the protected VMs leave.
    case bestEffort = "best-effort"
    /// Not restarted.
    case unprotected = ""

    /// How people are shown it.
    public var label: String { self == .unprotected ? "not protected" : rawValue }
}

/// What happens when a protected VM's guest shuts itself down.
public enum GuestShutdownRule: String, Codable, Sendable, CaseIterable {
    /// It is started again.
    case restart
    /// It stays off until an operator starts it.
    case stayOff = "stay-off"
}

/// Why a VM is to be started.
public enum StartCause: String, Codable, Sendable {
    /// The operator registered or started it.
    case requested
    /// The host that ran it is certified dead.
    case hostLost = "host-lost"
    /// It ended by itself on a host that lives.
    case crashed
    /// An earlier start of it failed.
    case failedStart = "failed-start"
    /// An order of an earlier epoch was never carried out and never can be.
    case orderVoid = "order-void"
    /// A host reported that it runs it although the record did not know: the record follows the fact.
    case found
    /// It comes from another host.
    case moved
}

/// One host that may be running a VM: an order to start it, until something proves that it does not run
/// there.
///
/// While a VM has a claim nobody else may start it. A claim ends in three ways only: its host's life is
/// certified dead; its host, having shown the master's epoch, reports that this start failed or ended; or its
/// host, having shown the master's epoch, does not run it and the order is of an earlier epoch, which that
/// host can no longer carry out. A VM that moves has two, from before the destination prepares until one
/// of the hosts is free of it.
public struct StartOrder: Codable, Hashable, Sendable {
    /// The host's row.
    public var host: Int
    /// The life of the host that the order is for.
    public var number: UInt32
    /// The order's own name.
    public var orderID: StartOrderID
    /// The incarnation number of the master that gave it ([ACT-1]).
    public var masterNumber: UInt32
    /// The record in which it first stood.
    public var issued: RecordVersion
    /// Why.
    public var cause: StartCause
    /// What proves that the VM runs nowhere else; empty for a first start and on the host where it
    /// ended.
    public var proofs: [CertificateReport]
    /// When, in seconds since 1970.
    public var wallSeconds: Int64
    /// Its host has reported it running.
    public var isRunning = false
    /// How the guest comes from another host; nil for a start, and once it runs.
    public var arrival: Arrival?

    /// The order with these fields.
    public init(
        host: Int,
        number: UInt32,
        orderID: StartOrderID,
        masterNumber: UInt32,
        issued: RecordVersion,
        cause: StartCause,
        proofs: [CertificateReport],
        wallSeconds: Int64
    ) {
        self.host = host
        self.number = number
        self.orderID = orderID
        self.masterNumber = masterNumber
        self.issued = issued
        self.cause = cause
        self.proofs = proofs
        self.wallSeconds = wallSeconds
    }
}

/// What the last claim of a VM left behind: why it may be started again.
public struct Release: Codable, Hashable, Sendable {
    /// Why it has to be started again.
    public var cause: StartCause
    /// The host that it is free of; nil when it never had one.
    public var host: Int?
    /// The proof that the host's life is over, where that is the reason.
    public var proofs: [CertificateReport]
    /// What happened, in words.
    public var text: String

    /// The release with these fields.
    public init(cause: StartCause, host: Int?, proofs: [CertificateReport] = [], text: String) {
        self.cause = cause
        self.host = host
        self.proofs = proofs
        self.text = text
    }
}

/// One VM of the pool, as the record holds it.
public struct VMEntry: Codable, Hashable, Sendable {
    /// Unique in the pool.
    public var name: String
    /// The memory it takes, in MiB.
    public var memoryMiB: Int
    /// The content hash of its definition.
    public var definitionHash: String
    /// What happens when its host is lost.
    public var priority = RestartPriority.unprotected
    /// Groups of the restart: 0 first; a negative order last.
    public var order = 0
    /// How long the next order waits after this machine runs, in seconds.
    public var startDelaySeconds = 0
    /// Whether it ought to run.
    public var isWantedOn = false
    /// The record that said so first: a host that has seen it acts on nothing older.
    public var wantedSince = RecordVersion.zero
    /// Stop without asking the guest.
    public var isStopForced = false
    /// The operator's wish where it runs first; nil for none.
    public var homeHost: Int?
    /// Where it may be running: none, or one; more only where the record had to follow facts.
    public var startOrders: [StartOrder] = []
    /// What the last claim left behind.
    public var release: Release?
    /// Failed starts and quick ends in a row.
    public var failures = 0
    /// Why it is where it is, or why it does not run: a sentence of the master.
    public var note = ""
    // What later versions added is optional, so that a record without it can be read.
    /// What happens when its guest shuts itself down; nil: it is started again.
    public var onGuestShutdown: GuestShutdownRule?
    /// VMs of one group are kept on different hosts where that is possible.
    public var antiAffinityGroup: String?
    /// The row of the host that it is put on wherever there is a choice; nil for none.
    public var affinity: Int?
    /// The operator's word that it cannot run on another host than its own, and why.
    public var migrationBlocker: String?
    /// What it needs of a host besides memory; nil: not known.
    public var needs: GuestNeeds?
    /// It is to go to another host.
    public var moveTo: MoveRequest?
    /// The host in maintenance that it was moved away from.
    public var movedFrom: Int?

    /// A VM that is off and was never started.
    public init(name: String, memoryMiB: Int, definitionHash: String) {
        self.name = name
        self.memoryMiB = memoryMiB
        self.definitionHash = definitionHash
    }

    /// Why it cannot run on another host than its own, by the operator's word or by its definition; nil:
    /// nothing is known against it.
    public var agileObstacle: String? { migrationBlocker ?? needs?.migrationBlocker }

    /// It ought to run and may be started: no host may be running it.
    public var needsStart: Bool { isWantedOn && startOrders.isEmpty }
}
