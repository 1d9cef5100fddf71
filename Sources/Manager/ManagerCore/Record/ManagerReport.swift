package import DaemonAPI
package import ManagerAPI
package import PoolModel

/// The outcome of an order on the host that it was for; once reported, the order is never carried out again.
package struct StartOrderResult: Codable, Hashable, Sendable {
    package enum Outcome: String, Codable, Sendable {
        /// The VM could not be started.
        case failed
        /// The VM ran and crashed, or nobody knows why it ended.
        case ended
        /// The VM's guest shut itself down.
        case shutDown = "shut-down"
        /// Somebody saved the VM to a file or migrated it manually.
        case saved
        /// The VM has migrated away and never runs here again under this order.
        case migratedOut = "handed-over"
        /// The migration failed; the source host reports this for the destination's order.
        case notMigrated = "not-handed-over"
        /// The VM ran and was stopped on request.
        case stopped
    }
    package var orderID: StartOrderID
    package var vm: String
    package var outcome: Outcome
    /// How long the VM ran, in seconds; 0 for a start that failed.
    package var ranSeconds: Int64
    package var cause: OrderEnd
    /// When a manager last saw the guest, in seconds since 1970; nil if it was watched until its end.
    package var unwatchedSince: Int64?
    /// When the VM's host noticed the end, in seconds since 1970.
    package var wallSeconds: Int64?
    /// When the host last knew that the VM ran, in seconds since 1970.
    package var lastSeenAt: Int64?

    var isByHand: Bool { if case .destroyed = cause { true } else { false } }

    package init(orderID: StartOrderID, vm: String, outcome: Outcome, ranSeconds: Int64, cause: OrderEnd) {
        self.orderID = orderID
        self.vm = vm
        self.outcome = outcome
        self.ranSeconds = ranSeconds
        self.cause = cause
    }
}

/// What one host's manager says of its host: the evidence on which the master decides ([ACT-1], [ACT-3]).
///
/// `OrderFollower` makes it on the manager's main thread, and only that host writes it, into its own area of
/// the statefile. Each report replaces the one before. The last one outlives the host, and a restarted
/// manager continues from it.
///
/// A report is binding. `running` has every guest that runs or may be starting. Within one boot, `epoch`
/// never falls, and the host starts nothing for an earlier epoch. Read reports through `Evidence`, which
/// leaves out those of an earlier incarnation.
package struct ManagerReport: Codable, Hashable, Sendable {
    /// The host's row.
    package var host: Int
    /// The boot in which the report was written.
    package var boot: String
    /// The admitted incarnation number; 0 when the host was not admitted in this incarnation.
    package var number: UInt32 = 0
    /// The newest epoch that this manager saw its host adopt; it starts nothing for earlier epochs.
    package var epoch: UInt64 = 0
    /// The newest record that the manager acts on: it acts on nothing older any more.
    package var seen = RecordVersion.zero
    /// The version of this host's local copy of the record, while that is newer than the record in its area.
    package var unwrittenCopy: RecordVersion?
    /// What runs, with every start begun or pending.
    package var running: [RunningGuest] = []
    /// The outcome of the orders that the record still holds.
    package var results: [StartOrderResult] = []
    /// Per VM: why an order of this epoch waits here.
    package var waiting: [String: StartDelay] = [:]
    /// The memory for guests on this host, in MiB; 0 while it takes none.
    package var totalMiB = 0
    /// What operators asked through this host and the master has not answered yet.
    package var requests: [HostRequest] = []
    /// Like `requests`, but addressed to hosts instead of the master.
    package var tasks: [HostRequest]?
    /// This host's answers to the `tasks` of all hosts.
    package var answers: [HostAnswer]?
    /// The token of the record's sequence, if this host has seen high availability off since the sequence
    /// began.
    package var interruptedSequence: String?
    /// A counter that grows while the manager runs, as a sign of life.
    package var beat: UInt64 = 0
    /// This host's clock at that beat, in seconds since 1970.
    package var beatWallSeconds: Int64?
    /// The last incarnation of an earlier boot that a view has admitted; nil if none is known.
    package var formerIncarnation: FormerIncarnation?
    /// Nil unless the host's former boot has ended with a failure.
    package var formerFailure: FormerFailure?
    /// Facts about the host; nil if its manager does not report them.
    @Boxed package var facts: HostFacts?
    /// Nil until the host's manager has asked the hypervisor.
    @Boxed package var hypervisor: HypervisorReport?
    /// Nil until the host's manager has looked at its checks.
    package var progress: CheckProgress?

    /// A manager counts as silent when its area has not changed for this long.
    package static let silence = TimeSpan.seconds(20)

    package struct FormerFailure: Codable, Hashable, Sendable {
        package var incarnation: UInt32
        package var wasFenced: Bool
    }

    package struct FormerIncarnation: Codable, Hashable, Sendable {
        package var number: UInt32
        /// When the former incarnation last ran guests, or its last beat, in seconds since 1970.
        package var endedAt: Int64?
    }

    package init(host: Int, boot: String) {
        self.host = host
        self.boot = boot
    }

    /// Whether the host runs the VM, or may be.
    package func runs(_ vm: String) -> Bool { running.contains { $0.name == vm } }

    package func guest(of vm: VMEntry) -> RunningGuest? { running.first { $0.isRun(of: vm) } }

    /// The newest record after which the host has asked its hypervisor what runs.
    var checked: RecordVersion { hypervisor?.checked ?? seen }

    package func result(of orderID: StartOrderID) -> StartOrderResult? {
        results.first { $0.orderID == orderID }
    }
}

/// What a host has learned from its hypervisor, besides what runs.
package struct HypervisorReport: Codable, Hashable, Sendable {
    /// A guest that differs from its entry in the pool record, or whose host's manager is silent.
    package struct Drift: Codable, Hashable, Sendable {
        package var orderID: StartOrderID
        package var definition: NewDefinition?
        package var holds: [Hold] = []
        /// Set if another host than the guest's own reports this: the last `beat` of the guest's host.
        package var ownersBeat: UInt64?

        /// Drops the definition's text but still reports that it has changed, for a full record area.
        package mutating func shed() {
            guard definition != nil else { return }
            definition = nil
            holds.add(.definitionUnknown(cause: .notReported))
        }
    }

    /// The newest `VMEntry.checkedFrom` after which the host has listed its guests and checked the VMs.
    package var checked = RecordVersion.zero
    package var isDown = false
    /// Where other hosts reach this host's libvirtd.
    package var migrationURI: String?
    /// The host is going to reset itself, so its healthy VMs migrate now ([WRITE-2]).
    package var awaitsReset = false
    package var inspection = Inspection()
    package var standby = StandbyReport()
    package var drifts: [Drift] = []
    /// The stalls that no master has taken yet; nil if there are none.
    package var stalls: [GuestStall]?
    /// Nil unless this host takes part in a move of disks.
    package var diskMoves: [DiskMoveStep]?
    /// By path; nil unless this host has a copy of a mirror.
    package var mirrors: [String: MirrorSide]?
    /// The changed definitions of the VMs whose home is this host, and that have no order here.
    package var edits: [NewDefinition] = []
    /// `drifts` includes what this host has kept from its earlier boots.
    package var hasRecalled = false
    /// Nil until the host's manager has looked at the stored definitions.
    package var homes: HomeReport?

    package init() {}

    /// Whether the host has ended its part of a move, which no master may have recorded yet.
    func hasFinished(_ move: DiskMove?) -> Bool {
        diskMoves?.contains { $0.id == move?.request.id && $0.stage == .finishing && $0.isOver } == true
    }
}

/// A time in which a guest existed and could not work; the guest's host keeps this entry until a master has
/// taken it.
package struct GuestStall: Codable, Hashable, Sendable {
    /// Grows with each stall of the host that begins, changes or ends.
    var number: Int64 = 0
    var uuid: String
    var orderID: StartOrderID
    var cause: VMOutage.Cause
    var began: TimeRange
    /// Nil while the stall lasts, and if the guest has ended in it.
    var ended: TimeRange?
    /// Set if the guest has crashed, and no master has released its order in time.
    var isAfterEnd: Bool?
    /// Set if the order is of an earlier incarnation of the host, and the guest was started by hand since.
    var isAfterHostFailure: Bool?
}
