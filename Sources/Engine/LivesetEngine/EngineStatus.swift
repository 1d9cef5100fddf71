public import PoolModel

/// The rule of section 5 that the current lease is based on.
public enum LeaseGround: UInt8, BitwiseCopyable, Sendable {
    /// No lease yet, or none any more.
    case none = 0
    /// A good statefile round ([LEASE-S]).
    case storage = 1
    /// A grant from a peer that vouches for this host ([LEASE-M]).
    case vouched = 2
    /// All members have lost their storage ([LEASE-A]).
    case allLost = 3
    /// The promises of a majority of the members ([LEASE-Q]).
    case majority = 4
}

/// What this host knows about one host of the table, for display.
public struct PeerStatus: BitwiseCopyable, Sendable {
    /// The newest incarnation seen.
    public var incarnation = Incarnation.none
    /// What the peer says it is doing.
    public var phase = HostPhase.empty
    /// The epoch that it shows.
    public var epoch = Epoch.zero
    /// When the peer's last heartbeat arrived; nil for never.
    public var lastHeartbeat: MonotonicInstant?
    /// When the peer's slot was last seen changed; nil for never.
    public var lastSlotChange: MonotonicInstant?
    /// A heartbeat arrived within the network timeout Tn.
    public var isHeard = false
    /// The slot changed within the storage timeout plus one round interval (Ts + r).
    public var isStorageLive = false
    /// Whether the peer reports healthy links.
    public var netOK = false
    /// Whether the peer reports running guests.
    public var hasGuests = false
    /// Whether the peer's newest incarnation ever said *unguarded*, in its slot or in a heartbeat.
    public var wasUnguarded = false
    /// The peer's newest run said that it fences itself ([FAULT-10]).
    public var gaveNotice = false
    /// The peer's slot says that none of its heartbeat ports has a carrier ([FAULT-11]).
    public var hasNoLinks = false
    /// The hosts that it reports hearing.
    public var hears = HostSet()
    /// The hosts that it reports vouching for.
    public var vouches = HostSet()
    /// The result of the last read of its slot.
    public var slotVerdict = SlotReading.Verdict.torn
    /// This host's death certificate for its current removal, if any.
    public var certificate: DeathCertificate?
    /// When the peer can be certified at the latest; nil unless it may live on in a majority ([DEAD-1] (d)).
    public var majorityWaitEnd: MonotonicInstant?
    /// The peer's slot says that it has no VM of the pool, so it may withdraw and keep running ([LEAVE-5]).
    public var mayWithdraw = false
    /// The peer's slot says that it would wait behind its gate, if a view marks it ([GATE-1]).
    public var isGateInForce = false
    /// The peer is unheard, and no write shows that it has lived since.
    public var mayBeOff = false
    /// Removals within the last hour, as its slot says.
    public var recentRemovals: UInt8 = 0
    /// Self-fences in a row, as its slot says.
    public var selfFences: UInt8 = 0
    /// Why the peer's last incarnation fenced itself.
    public var lastFence: SelfFenceReason?
    /// The peer's run is older than the grace period G and still in its late-write wait, so it neither gives
    /// nor takes promises ([VIEW-3]).
    public var cannotPromise = false
    /// The peer's fence reason.
    public var fenceReason = FenceReasonText()
    /// The machine that wrote its slot.
    public var origin = SlotOrigin.unknown
    /// The newest feature level that the peer supports; nil if it never wrote its slot.
    public var featureLevel: UInt16?
    /// The peer's version of Holdfast.
    public var release = Release.unknown
    /// The id of the pool configuration that is fully in force there.
    public var configuration: UInt32 = 0
    /// The peer is a member with the adopted view's configuration in force and its watchdog open ([CONF-3]).
    public var hasSettled = false

    /// Creates the status of an unknown host.
    public init() {}
}

/// A snapshot of an engine's state that can be copied to another thread.
public struct EngineStatus: BitwiseCopyable, Sendable {
    /// This host's row.
    public var own: HostIndex
    /// This run.
    public var incarnation: Incarnation
    /// What this host is doing.
    public var phase: HostPhase
    /// The adopted view; view 0 before the first.
    public var view: View
    /// The id of the pool configuration in the newest view that this host has seen, adopted or not.
    public var newestConfiguration: UInt32
    /// The epoch of the newest view.
    public var newestEpoch: Epoch
    /// The state of the pool in the newest view.
    public var newestState: PoolState
    /// The hosts whose incarnation in the newest view is not certified dead.
    public var unproved: HostSet
    /// Members plus removed hosts not certified dead: who may be alive ([SAFE-1]).
    public var liveset: HostSet
    /// Until when this host may run; `distantPast` without a lease.
    public var leaseUntil: MonotonicInstant
    /// The rule that the lease is based on.
    public var leaseGround: LeaseGround
    /// The other members whose promises count for [LEASE-Q] now.
    public var partners: HostSet
    /// When [LEASE-Q] ends at the latest, unless another lease is renewed.
    public var majorityLeaseEnd: MonotonicInstant
    /// This host acts as master ([VIEW-6]).
    public var isActingMaster: Bool
    /// A good round within the storage timeout Ts.
    public var isStorageLive: Bool
    /// This run has written *unguarded* to its slot; until then, only its heartbeats say so ([LEAVE-2]).
    public var isUnguardedWritten: Bool
    /// The hosts that read and write another copy of the statefile ([COPY-1]).
    public var elsewhere: HostSet
    /// Issue time of the newest good round; nil before the first.
    public var lastGoodRound: MonotonicInstant?
    /// Whether this host reports healthy links.
    public var netOK: Bool
    /// A hold is in force.
    public var hold: Bool
    /// The watchdog's timeout; nil if it is not open.
    public var watchdog: TimeSpan?
    /// The daemon may exit for the restart that was requested ([RESTART-1]).
    public var mayRestart = false
    /// Peers may rely on this host's gate, so it must stay in place ([GATE-1]).
    public var mayBeGated = false
    /// The end of this host's last lease, while the host waits behind its gate ([GATE-2]).
    public var isolatedSince: MonotonicInstant?
    /// The start of the outage that ended at `returnedAt`.
    public var cutOffAt = MonotonicInstant.distantPast
    /// When the host's last isolation ended; `distantPast` for never.
    public var returnedAt = MonotonicInstant.distantPast
    /// How long a member may lack the storage that others have ([FAULT-4]).
    public var storageLossLimit = TimeSpan.forever
    /// The hosts that are not removed for the loss of one channel ([FAULT-12]).
    public var spared = HostSet()
    /// What keeps this host from joining, if anything.
    public var joinObstacle: JoinObstacle?
    /// The hosts that the obstacle concerns.
    public var joinObstacleHosts: HostSet
    /// Another incarnation under this host's name that keeps it from joining ([INC-2]).
    public var otherIncarnation: OtherIncarnation?
    /// The status of each host.
    public var peers: PerHost<PeerStatus>
    /// The times in force.
    public var timing: Timing
    /// The clauses of the protocol that this run has reached.
    public var reached: ClauseSet
    /// When the snapshot was taken.
    public var takenAt: MonotonicInstant
}
