public import PoolModel

/// The right to disarm the watchdog: only the engine makes one, and each says why it is safe.
public struct DisarmPermit: BitwiseCopyable, Sendable, Equatable {
    /// Why disarming is safe.
    public enum Ground: UInt8, BitwiseCopyable, Sendable {
        /// The host stopped every guest, a view without it was decided, and its tombstone is on the disk.
        case left = 1
        /// The pool is disabled by a decided view.
        case poolDisabled = 2
        /// The watchdog was opened and the view not adopted; no guest ever ran under this number.
        case neverAdopted = 3
        /// The operator's emergency disable, published as *unguarded*.
        case unguarded = 4
        /// A lease ended while the pool was only *enabling* ([JOIN-3]).
        case enablingExpired = 5
        /// The host has no VM of the pool, and has recorded its number as spent ([LEAVE-5]).
        case withdrawn = 6
    }
    /// Why disarming is safe.
    public let ground: Ground

    init(_ ground: Ground) { self.ground = ground }
}

/// One thing that the shell has to do.
///
/// Carried out in the order given; a shell never reorders, merges or drops.
public enum Order: BitwiseCopyable, Sendable {
    /// The fence loop may feed until then; the first lease also starts the feeding ([LEASE-3]).
    case renewLease(until: MonotonicInstant)
    /// Until then the fence loop may feed without a lease, while nothing can leave the host ([GATE-2]).
    case permitIsolation(until: MonotonicInstant)
    /// Until then the fence loop feeds with an open gate, although no VM of the pool may run ([GATE-6]).
    case keepGateOpen(until: MonotonicInstant)
    /// Send `Orders.heartbeat` to every peer over every network.
    case broadcastHeartbeat
    /// Hand `Orders.round` to the storage loop, which is idle.
    case startRound
    /// Write this to the host's incarnation file, sync, and report with `incarnationPersisted`.
    case persist(PersistedIncarnation)
    /// Open and arm the device, set this timeout, read it back, and report with `watchdogOpened`.
    case openWatchdog(timeout: TimeSpan)
    /// Disarm and close the watchdog; the fence loop neither feeds nor fences from now on.
    case disarm(DisarmPermit)
    /// Stop feeding now, stop every guest, and report with `guestsStopped`.
    ///
    /// Fire at the time limit or on `fire`, whichever comes first.
    case selfFence(SelfFenceReason)
    /// Reset the host now; the fence has been reported and recorded as far as possible.
    case fire
    /// Report this to the log, the manager and the operator.
    case announce(Announcement)
}

/// An event for the operator or the manager, with the figures behind it.
public enum Announcement: BitwiseCopyable, Sendable {
    /// This run works under this incarnation number; `resumed` after a daemon restart of a member.
    case started(IncarnationNumber, resumed: Bool)
    /// The phase of this host changed.
    case phaseChanged(from: HostPhase, to: HostPhase)
    /// A view was adopted.
    case viewAdopted(View)
    /// This host started to propose a change.
    ///
    /// `host` is one affected host. `reason` is why it is removed, or nil for a join or another change.
    case proposing(Epoch, host: HostIndex?, reason: RemovalReason?)
    /// A ballot was given up: another one is ahead.
    case ballotLost(Epoch)
    /// A host is certified dead.
    case certified(DeathCertificate)
    /// A peer's heartbeats stopped for the network timeout Tn.
    case peerUnheard(HostIndex, lastHeard: MonotonicInstant)
    /// A peer is heard again.
    case peerHeard(HostIndex)
    /// A peer's slot stopped changing for the storage timeout plus one round interval (Ts + r).
    case peerSlotStale(HostIndex, lastChange: MonotonicInstant)
    /// A peer's slot changes again.
    case peerSlotFresh(HostIndex)
    /// No good round for the storage timeout Ts.
    case storageLost(lastGoodRound: MonotonicInstant)
    /// Good rounds again, newest view read ([LEASE-1]).
    case storageBack
    /// This host's lease now depends on the peers' vouches.
    case livingOnVouches
    /// This host keeps its lease because every member has lost its storage.
    case livingOnAllLost
    /// This host lives on with these members, at most until that instant ([LEASE-Q]).
    case livingOnMajority(HostSet, until: MonotonicInstant)
    /// A hold of [FAULT-3] began or ended.
    case holdChanged(Bool)
    /// The published netOK changed.
    case netOKChanged(Bool)
    /// This host started or stopped acting as master.
    case mastershipChanged(acting: Bool, Epoch)
    /// This host waits to join; the set names the hosts that the obstacle concerns.
    case waitingToJoin(JoinObstacle, HostSet)
    /// This host stops itself, with the figures behind it.
    case selfFence(SelfFenceReason, FenceFigures)
    /// The statefile is not, or no longer, what this host and its peers wrote.
    case readBackMismatch(StatefileDoubt)
    /// The watchdog's read-back timeout makes the certainly-dead time D larger than the pool allows.
    case watchdogRefused(readBack: TimeSpan)
    /// Another host or a former run is running under this host's name ([INC-2]).
    case otherIncarnation(OtherIncarnation)
    /// The former incarnation ended in a whole-pool outage, which does not count against this host
    /// ([FAULT-8]).
    case formerEndForgiven
    /// This host was quarantined, and joins because no member of the pool is alive ([FAULT-8]).
    case quarantineGaveWay
    /// This host would have fenced itself for that reason, but has no VM of the pool ([LEAVE-5]).
    case withdrawing(SelfFenceReason)
    /// The lease has ended, and this host waits behind its gate until that instant at most ([GATE-2]).
    case isolated(until: MonotonicInstant, isEmpty: Bool)
    /// This host has a lease again, after being cut off for so long ([GATE-3]).
    case isolationEnded(TimeSpan)
}

/// What keeps a host from joining.
public enum JoinObstacle: UInt8, BitwiseCopyable, Sendable, CaseIterable {
    /// The statefile cannot be read or written ([JOIN-2]).
    case noStatefile = 1
    /// Writes of this host's former incarnations may still land ([VIEW-3]).
    case lateWriteWait = 2
    /// Not heard by, or does not hear, these storage-live members.
    case notHeard = 3
    /// The pool enables only when these hosts have joined as well ([JOIN-3]).
    case waitingForHosts = 4
    /// These members of the last view are not certified dead ([JOIN-4]).
    case notCertified = 5
    /// Quarantined by itself ([FAULT-7], [FAULT-8]).
    case quarantined = 6
    /// The pool is disabled.
    case poolDisabled = 7
    /// The watchdog could not be opened.
    case watchdog = 8
    /// VMs run here under a number that peers may consider dead; they must be stopped first.
    case guestsFromBefore = 9
    /// This host runs an older version that does not support the pool's feature level ([VIEW-7]).
    case olderVersion = 10
    /// Another host runs under this host's name ([INC-2]).
    case otherIncarnation = 11
    /// An earlier incarnation of this host may still be running; the host waits until it is proved over
    /// ([INC-2]).
    case earlierIncarnation = 12
}

/// The figures behind a self-fence.
public struct FenceFigures: BitwiseCopyable, Sendable, Equatable {
    /// The epoch adopted.
    public var epoch: Epoch
    /// When the lease ended.
    public var leaseEnd: MonotonicInstant
    /// Issue time of the newest good round.
    public var lastGoodRound: MonotonicInstant
    /// Issue time of the newest heartbeat that came back as a grant.
    public var lastGrant: MonotonicInstant
    /// The peers heard within the network timeout Tn.
    public var heard: HostSet
    /// The members of the adopted view.
    public var members: HostSet

    /// Creates the figures from their values.
    public init(
        epoch: Epoch,
        leaseEnd: MonotonicInstant,
        lastGoodRound: MonotonicInstant,
        lastGrant: MonotonicInstant,
        heard: HostSet,
        members: HostSet
    ) {
        self.epoch = epoch
        self.leaseEnd = leaseEnd
        self.lastGoodRound = lastGoodRound
        self.lastGrant = lastGrant
        self.heard = heard
        self.members = members
    }
}

/// The buffer that one step of the engine fills.
///
/// The buffer is created once and reused without allocating. Heartbeat and round are stored outside the list,
/// because they are large and a step has at most one of each.
public struct Orders: Sendable {
    /// The orders of this step, in the order in which they are to be carried out.
    public private(set) var list: [Order]
    /// What `broadcastHeartbeat` sends; it is composed in the step that checks its grants ([TIME-4]).
    public var heartbeat: Heartbeat
    /// What `startRound` carries out.
    public var round: RoundRequest

    /// An empty buffer for the engine of `own`.
    public init(own: HostIndex) {
        list = []
        list.reserveCapacity(Orders.capacity)
        heartbeat = Heartbeat(sender: own, incarnation: .none)
        round = RoundRequest(id: 0)
    }

    /// The maximum number of orders per step; exceeding it is a bug.
    public static let capacity = 1024

    /// Empties the list and keeps its capacity.
    public mutating func removeAll() { list.removeAll(keepingCapacity: true) }

    mutating func append(_ order: Order) {
        precondition(list.count < Orders.capacity, "one engine step gave more orders than the buffer holds")
        list.append(order)
    }
}
