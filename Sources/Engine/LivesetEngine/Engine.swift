public import PoolModel
import Synchronization

/// The liveset engine of one host: a pure decider that turns (event, time) into orders.
///
/// Every method is one step. A step reads no clock, draws no random number, never waits and never allocates.
/// `now` never goes backwards. The shell reads the clock *after* it has received the evidence ([TIME-4]).
///
/// Leases, ballots, certificates, partitions and mastership are small structs in their own files. The
/// extensions of this type combine them in the order in which a step uses them.
public struct Engine: ~Copyable {
    /// The settings given at start.
    public let settings: EngineSettings
    /// This run's identity and the state that it inherited.
    public let start: EngineStart
    /// When the engine was created.
    public let startedAt: MonotonicInstant

    // This host
    var timing: Timing
    var lifecycle = HostLifecycle.surveying
    var incarnation: Incarnation
    var isLeaving = false
    var hasGuests = false
    /// No VM of the pool runs here, none can start without a permit, and none has left a write ([LEAVE-5]).
    var isEmpty = false
    /// The daemon is to be restarted ([RESTART-1]).
    var wantsRestart = false
    var restart = RestartStage.none
    var gate = GateState()
    /// The pool is being enabled while this host runs VMs, and its watchdog has not opened yet (decision
    /// 0039).
    var isReturning = false
    var isQuarantined: Bool
    /// For a quarantined host, the time since which no member of the pool has been alive ([FAULT-8]).
    var aloneSince: MonotonicInstant?
    /// The current content of the incarnation file, if it belongs to this host.
    var file: PersistedIncarnation?
    /// The incarnation file was written on this machine.
    var isFileOwn: Bool
    var fileWrites = OwnFileWrites()
    /// What this run saw of other incarnations under its host's name ([INC-2]).
    var watch = FormerIncarnationWatch()
    /// The slot of an earlier incarnation that this one replaces.
    var replaced: SlotMark?
    /// The highest number under which peers have heard this host.
    var heardAs = IncarnationNumber.none
    /// This host is known to be the one that the newest view names, and not a clone of it.
    var isPlaceProved = true
    /// The operator has confirmed that no other incarnation is running.
    var isFormerIncarnationCleared = false
    /// The epoch of a view whose members the operator declared dead; the next view may be formed ([JOIN-4]).
    var formsByForceAfter: Epoch?
    var requests = PoolRequests()
    /// The id of the pool configuration that is fully in force in this run ([CONF-2]).
    var configuration: UInt32
    /// The configuration that this host wants in the next view ([CONF-1]).
    var change: ConfigurationChange?
    var health: NetworkHealth
    /// No port below any heartbeat network has a carrier ([FAULT-11]).
    var hasNoLinks = false
    /// The hosts that are not removed for the loss of one channel ([FAULT-12]).
    var spared = HostSet()
    var watchdog = WatchdogState.closed
    var nextArmingAt = MonotonicInstant.distantPast
    var lastFence: SelfFenceReason?
    var fenceReason = FenceReasonText()

    // Others
    var peers: [PeerRecord]
    var departures: DepartureBook
    var majority = MajorityRule()

    // Views
    var adopted = View.zero
    var members = HostSet()
    var removed = HostSet()
    var known = View.zero
    var knownAt = MonotonicInstant.distantPast
    var firstAdoptedAt = MonotonicInstant.distantPast
    var adoptedAt = MonotonicInstant.distantPast
    var book: BallotBook
    var proposer = Proposer()
    var desiredSince: MonotonicInstant?
    var formableSince: MonotonicInstant?
    /// This host admits nobody before then, because XAPI may not have seen a death yet ([XAPI-5]).
    var joinsWaitUntil = MonotonicInstant.distantPast
    var jitter: UInt64

    // Rounds
    var round = RoundState()

    // Leases, partition, mastership
    var lease = LeaseRule()
    var partition = PartitionRule()
    var mastership = MastershipRule()
    var sends = SendLog()
    var nextHeartbeatAt = MonotonicInstant.distantPast
    var wantsHeartbeat = false
    var published = PublishedRow()
    var fence = FenceProgress()
    var reported = LastAnnounced()
    /// Gives the engine a fixed address, so that read-only methods get a pointer instead of a 12 KiB copy.
    private let anchor = Atomic<Bool>(false)
    var marks = ClauseSet()

    /// An engine that has done nothing yet.
    public init(settings: EngineSettings, start: EngineStart, now: MonotonicInstant) {
        precondition(settings.hostCount <= HostIndex.limit, "a pool has at most 64 hosts")
        precondition(settings.own.row < settings.hostCount, "this host is in the host table")
        self.settings = settings
        self.start = start
        startedAt = now
        timing = settings.timing
        configuration = settings.configuration
        incarnation = Incarnation(number: .none, boot: start.boot, nonce: start.nonce)
        isQuarantined = start.quarantine != nil
        health = NetworkHealth(now: now)
        peers = (0..<settings.hostCount).map { PeerRecord(host: HostIndex($0)) }
        departures = DepartureBook(hostCount: settings.hostCount)
        book = BallotBook(owner: settings.own)
        jitter = start.nonce.rawValue | 1
        round.slotSequence = Engine.firstSequence(at: now)
        for host in settings.vacantAtFirst { known.entries[host].isVacant = true }
        file = start.persisted
        isFileOwn = start.isPersistedHere
        recallUnguarded()
        if let inherited = start.inheritedWatchdog { inherit(inherited) }
    }

    /// The first slot sequence of a run ([INC-3]).
    ///
    /// The number exceeds every sequence of an earlier run of this boot, because no run writes 1024 slots per
    /// millisecond.
    static func firstSequence(at now: MonotonicInstant) -> UInt64 {
        UInt64(max(0, now.nanoseconds / 1_000_000)) << 10
    }

    var mutation: Mutation { settings.mutation }
    /// This host's row.
    var own: HostIndex { settings.own }
    /// All rows but this host's.
    var others: HostSet { HostSet(first: settings.hostCount).without(settings.own) }

    /// The longest allowed interval between calls of `tick`.
    public var tickInterval: TimeSpan { settings.timing.tickInterval }

    /// First step: starts the survey of the statefile.
    public mutating func begin(now: MonotonicInstant, into orders: inout Orders) {
        if let persisted = start.persisted, persisted.boot == start.boot, persisted.mark == .held,
            !mutation.neverAdoptedBySlot
        {
            resume(persisted.number, into: &orders)
        }
        conclude(now: now, into: &orders)
    }

    /// Processes the passing of time.
    ///
    /// Call at least every `tickInterval`.
    public mutating func tick(now: MonotonicInstant, into orders: inout Orders) {
        health.advance(now: now, timing: timing, mutation)
        noticeSilence(now: now, into: &orders)
        switch lifecycle {
        case .member: evaluate(now: now, into: &orders)
        case .joining, .disabled:
            reconsiderQuarantine(now: now, into: &orders)
            considerForming(now: now, into: &orders)
        case .resuming: applyKnownView(now: now, into: &orders)
        case .surveying, .numbering, .holding, .arming, .renouncing, .departing, .gone, .unguarded, .fencing:
            break
        }
        conclude(now: now, into: &orders)
    }

    /// Records the raw state of all heartbeat links' carriers and of any configured ping target ([FAULT-3]).
    public mutating func linksObserved(allUp: Bool, now: MonotonicInstant, into orders: inout Orders) {
        health.observe(allUp: allUp, now: now)
        conclude(now: now, into: &orders)
    }

    /// Records whether any guest runs on this host, and whether it is proved to be empty of the pool's VMs.
    public mutating func guestsObserved(
        running: Bool,
        isEmpty: Bool = false,
        now: MonotonicInstant,
        into orders: inout Orders
    ) {
        (hasGuests, self.isEmpty) = (running, isEmpty)
        // The guest's start was permitted before the leave. A tombstone would declare this host dead while
        // the guest runs ([LEAVE-1]).
        if lifecycle == .departing, fence.isWithdrawal ? !isEmpty && !fence.isSpent : running {
            beginFence(fence.isWithdrawal ? fence.reason : .operatorRequest, now: now, into: &orders)
        }
        conclude(now: now, into: &orders)
    }

    /// Ends every step: updates the lease first, then everything that depends on it.
    mutating func conclude(now: MonotonicInstant, into orders: inout Orders) {
        settleLease(now: now, into: &orders)
        judgeMastership(now: now, into: &orders)
        reportChanges(now: now, into: &orders)
        advanceFence(now: now, into: &orders)
        advanceDeparture(now: now, into: &orders)
        advanceRestart(now: now, into: &orders)
        permitIsolation(now: now, into: &orders)
        keepGateOpen(now: now, into: &orders)
        recordUnguarded(into: &orders)
        advanceUnguarded(now: now, into: &orders)
        noticeRowChanges(now: now)
        sendHeartbeatIfDue(now: now, into: &orders)
        startRoundIfDue(now: now, into: &orders)
    }

    /// The next pseudo-random number, for pauses only; seeded by the run's nonce.
    mutating func nextJitter() -> UInt64 {
        jitter ^= jitter << 13
        jitter ^= jitter >> 7
        jitter ^= jitter << 17
        return jitter
    }
}

/// The watchdog as the engine knows it.
enum WatchdogState: BitwiseCopyable, Equatable {
    case closed
    case opening
    case open(TimeSpan)

    /// Whether the device is open.
    var isOpen: Bool {
        switch self {
        case .open: true
        case .closed, .opening: false
        }
    }
}

/// The round in flight and the results of earlier rounds.
struct RoundState: BitwiseCopyable {
    var id: UInt64 = 0
    var isInFlight = false
    /// What the round in flight writes.
    var slot: Slot?
    /// The ballot stage whose record the round in flight writes; idle for a catch-up record or none.
    var stage = BallotStage.idle
    var hasBallot = false
    /// The view whose vacant rows the round leaves out; zero if it reads all rows.
    var shortIn = Epoch.zero
    var startedAt = MonotonicInstant.distantPast
    /// A state change asks for a round at once.
    var isWanted = false
    /// The sequence of the newest slot that this host composed ([INC-3]).
    var slotSequence: UInt64 = 0
    /// The sequence of this host's newest slot that was read back.
    var acknowledgedSlot: UInt64 = 0
    /// The number under which that slot was written: a run may take another one.
    var acknowledgedNumber = IncarnationNumber.none
    var hasSurveyed = false
    /// Issue time of the newest good round; `distantPast` before the first.
    var lastGood = MonotonicInstant.distantPast
    /// When the last good round completed.
    var lastGoodCompleted = MonotonicInstant.distantPast
    /// When the last good round's read was issued.
    var lastGoodReadIssued = MonotonicInstant.distantPast
    /// When statefile rounds last resumed after a gap longer than the storage timeout.
    var gapEndedAt = MonotonicInstant.distantPast
    /// End of the last gap of at least the grace period G, which this run outlived on its peers' promises.
    var outageEndedAt = MonotonicInstant.distantPast
    /// When a read could first prove a death ([DEAD-1]); a round starts then.
    var certificateDueAt = MonotonicInstant.distantFuture
    /// Since when good rounds have come without a gap longer than the storage timeout.
    var goodSince = MonotonicInstant.distantPast
    /// Issue time of the newest read of all ballot blocks that succeeded.
    var lastBallotsRead = MonotonicInstant.distantPast
    /// A slot shows a ballot, or an epoch that is not known yet.
    var sawFlag = false
    var unsettled: UInt8 = 0
    var isLateWriteWaitOver = false
    /// A good round was completed after the late-write wait: this run may say all-lost ([LEASE-A]).
    var hadGoodAfterLateWriteWait = false
    /// The next round tells the transport to begin the late-write wait again.
    var restartsLateWriteWait = false
    /// The vouches in this host's newest slot that is known to be on the medium.
    var acknowledgedVouches = PerHost<IncarnationNumber>(repeating: .none)
    /// When this host's slot first read back differently from what was written.
    var mismatchSince: MonotonicInstant?
    /// Which of this host's slot writes may still land late.
    var history = SlotHistory()
    /// The newest round is unreliable, because peers write to another copy of the statefile ([COPY-1]).
    var isDivided = false
    /// When a statefile rollback was last detected ([COPY-2]).
    var wentBackAt = MonotonicInstant.distantPast
    /// When the newest round ended, good or not; for the fence reason.
    var lastEndedAt = MonotonicInstant.distantPast
    /// How the round's slot write ended.
    var lastWrite = WriteOutcome.notAsked
    /// Whether the round's slots were read.
    var lastRead = false
}

/// The fields that this host last published, kept to detect changes.
struct PublishedRow: BitwiseCopyable, Equatable {
    var heard = HostSet()
    /// The hosts whose lease may still rest on this host's promises, and this host if it would withdraw.
    var vouched = HostSet()
    var netOK = false
    var epoch = Epoch.zero
    var phase = HostPhase.empty
    var hold = false
}

/// The last announced values, kept so that each change is reported once.
struct LastAnnounced: BitwiseCopyable {
    var phase = HostPhase.empty
    var storageLive = false
    var hadStorage = false
    var netOK = false
    var hold = false
    var acting = false
    var ground = LeaseGround.none
    var obstacle: JoinObstacle?
    var obstacleHosts = HostSet()
    var mismatch = false
    /// The run of the other incarnation that was last reported.
    var otherIncarnation = RunNonce.none
    var elsewhere = HostSet()
    /// The run that was last reported as another writer of this host's slot.
    var otherWriter = RunNonce(0)
}

/// The progress of a self-fence.
struct FenceProgress: BitwiseCopyable {
    var reason = SelfFenceReason.leaseExpired
    var startedAt = MonotonicInstant.distantPast
    var tombstonesSent = 0
    var isTombstoneDue = false
    var hasFired = false
    var isSpent = false
    var isSpendPending = false
    /// An emergency disable was requested and is not complete yet ([LEAVE-2]).
    var isUnguarding = false
    /// A slot that says *unguarded* has reached the medium.
    var isUnguardedWritten = false
    /// Since the request, a view has newly marked this host as unguarded.
    var isUnguardedInView = false
    var hasHandedLease = false
    /// The system is shutting down, so the host needs no reset once its tombstone is out ([LEAVE-3]).
    var isShutdown = false
    /// The host departs instead of resetting, and joins again afterwards ([LEAVE-5]).
    var isWithdrawal = false
}
