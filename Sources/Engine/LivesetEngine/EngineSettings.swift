public import PoolModel

/// What a host does when it alone has lost its storage ([LEASE-M], [FAULT-4]).
public enum StorageLossPolicy: UInt8, BitwiseCopyable, Sendable {
    /// Stay up while a peer vouches for this host.
    case stay
    /// Fence when the storage lease ends, as xhad does.
    case fence
}

/// What a pool of two does when its hosts stop hearing each other and have the same `netOK` ([FAULT-3]).
public enum EvenPartitionPolicy: UInt8, BitwiseCopyable, Sendable {
    /// Both hosts stay, only the statefile proves that they are alive, and an alert is raised.
    case hold
    /// The better side by weight, master and row stays.
    case tieBreak
}

/// The fixed settings of one host's engine.
public struct EngineSettings: BitwiseCopyable, Sendable {
    /// This host's row.
    public var own: HostIndex
    /// How many rows the header's host table has.
    public var hostCount: Int
    /// The validated timing.
    public var timing: Timing
    /// The header's largest certainly-dead time D of the pool.
    public var largestD: TimeSpan
    /// Tm: how long this host may outlive its other leases as part of a majority; 0 for off ([LEASE-Q]).
    public var majorityLease = TimeSpan.zero
    /// The largest majority lease Tm that any host of the pool may use; certificates wait for it
    /// ([DEAD-1] (d)).
    public var largestMajorityLease = TimeSpan.zero
    /// This host's weight in partitions and elections.
    public var weight: UInt16 = 100
    /// What to do when this host alone has lost its storage.
    public var onStorageLoss = StorageLossPolicy.stay
    /// What to do when a pool of two splits evenly.
    public var onEvenPartition = EvenPartitionPolicy.hold
    /// How long a storage-lost host is kept before its removal is proposed ([FAULT-4]).
    public var storageLossLimit = TimeSpan.forever
    /// The path-loss limit L: how long a host may lack its heartbeats, or one host of two its storage
    /// ([FAULT-2], [FAULT-4]).
    public var channelLimit = Timing.standardChannelLimit
    /// A: what a planned restart of the daemon adds to the watchdog timeout W; the same on all hosts
    /// ([RESTART-1]).
    public var restartAllowance = Timing.standardRestartAllowance
    /// How long this host may wait behind its closed gate ([GATE-2]).
    public var isolationLimit = Timing.standardIsolationLimit
    /// How long a host that was isolated waits for the other gated hosts ([GATE-5]).
    public var returnWait = Timing.standardReturnWait
    /// A path below the statefile may execute a write twice: multipath retry, NFS retransmission ([DEAD-1]).
    public var pathMayRepeatWrites = false
    /// Mastership is a lock that hosts claim and release, instead of an election ([VIEW-8]).
    public var hasMasterLock = false
    /// How long *enabling* may take before the pool is disabled again ([JOIN-3]).
    public var enableTimeout = TimeSpan.seconds(120)
    /// Identifies this machine to operators when two hosts have the same name ([INC-2]).
    public var origin = SlotOrigin.unknown
    /// The newest protocol feature level that this program supports ([VIEW-7]).
    public var featureLevel = EngineSettings.newestFeatureLevel
    /// The newest feature level that this version supports.
    public static let newestFeatureLevel: UInt16 = 1
    /// The version of this program.
    public var release = Release.unknown
    /// The id of the pool configuration that this run starts with ([CONF-2]); 0 if it has its own file.
    public var configuration: UInt32 = 0
    /// The rows that are vacant in view 0.
    public var vacantAtFirst = HostSet()
    /// The deliberate bug to activate; always empty outside a mutant build.
    public var mutation = Mutation()

    /// Creates settings with defaults for all optional values.
    public init(own: HostIndex, hostCount: Int, timing: Timing, largestD: TimeSpan) {
        self.own = own
        self.hostCount = hostCount
        self.timing = timing
        self.largestD = largestD
    }
}

/// Why a host stays out by itself ([FAULT-7], [FAULT-8]).
public enum QuarantineReason: UInt8, BitwiseCopyable, Sendable {
    /// Removed too often within an hour.
    case flapping = 1
    /// Fenced itself too often in a row.
    case bootLoop = 2
}

/// A daemon run's identity and the state that the host's earlier incarnations left behind.
public struct EngineStart: BitwiseCopyable, Sendable {
    /// The kernel's boot id.
    public var boot: BootID
    /// This run's nonce, random.
    public var nonce: RunNonce
    /// What the host's incarnation file says; nil when there is none yet.
    public var persisted: PersistedIncarnation?
    /// Whether the file could be read; if not, the number held in this boot is unknown ([INC-1]).
    public var isPersistedReadable = true
    /// The file was written on this machine for this host name and pool, so it was not cloned ([INC-2]).
    public var isPersistedHere = true
    /// The file says that this boot held a number under another host name or in another pool ([INC-2]).
    public var wasHeldElsewhere = false
    /// The former incarnation ended without leaving: it fenced itself, was reset or lost power.
    public var endedUncleanly = false
    /// Why this host must stay out; nil if it may join.
    public var quarantine: QuarantineReason?
    /// The quarantine that applies instead if the former incarnation ended in a whole-pool outage
    /// ([FAULT-8]).
    public var earlierQuarantine: QuarantineReason?
    /// Removals within the last hour, for the slot.
    public var recentRemovals: UInt8 = 0
    /// Self-fences in a row, for the slot.
    public var selfFences: UInt8 = 0
    /// The read-back watchdog timeout W of an open watchdog that was inherited from systemd's fd store
    /// ([LEASE-2]).
    public var inheritedWatchdog: TimeSpan?
    /// Seconds since 1970 when this host booted, as its clock said at the daemon's start; 0 for unknown.
    ///
    /// This is used only for the time in the fence reason and affects no decision.
    public var bootedAtWallSeconds: Int64 = 0

    /// The start of a run with nothing inherited.
    public init(boot: BootID, nonce: RunNonce, persisted: PersistedIncarnation?) {
        self.boot = boot
        self.nonce = nonce
        self.persisted = persisted
    }
}

/// The result of opening the watchdog.
public enum WatchdogOutcome: BitwiseCopyable, Sendable, Equatable {
    /// Open and armed, with this timeout read back.
    case opened(readBack: TimeSpan)
    /// Not open, or closed again.
    case failed
}

/// A request to this host's engine from an operator or a program.
public enum OperatorRequest: BitwiseCopyable, Sendable, Equatable {
    /// [FAULT-6]: have the pool fence a host.
    case fence(HostIndex)
    /// [DEAD-4]: a fence agent or the target confirmed that the host is off.
    case confirmOff(HostIndex)
    /// [DEAD-4]: fence agents confirmed that the incarnation which the view `removedIn` removed is off.
    ///
    /// The request is refused for any other incarnation, so it may arrive arbitrarily late.
    case confirmRemovedOff(HostIndex, removedIn: Epoch)
    /// [DEAD-5]: the operator confirms that the host is dead.
    ///
    /// For this host itself, it confirms that no earlier incarnation and no other host with its name is alive
    /// ([INC-2]).
    case confirmDead(HostIndex)
    /// [LEAVE-1]: leave cleanly; refused while guests run.
    case leave
    /// Cancel a *leave*.
    case stay
    /// Move the master.
    case moveMaster(HostIndex)
    /// [LEAVE-2]: disable the pool.
    case disable
    /// [JOIN-3]: enable a disabled pool.
    case enable
    /// [LEAVE-2]: disarm this host alone, without the statefile.
    case emergencyDisable
    /// [FAULT-7], [FAULT-8]: let this host join in spite of its quarantine.
    case clearQuarantine
    /// [JOIN-4]: form the pool although members are not certified; the operator confirms that they are dead.
    case forceForm
    /// Self-fence and record the reason, because the daemon keeps crashing.
    case giveUp
    /// [VIEW-8]: take the master lock if it is free.
    case claimMaster
    /// [VIEW-8]: free the master lock; the caller has ended everything that acted as master.
    case releaseMaster
    /// [XAPI-5]: the coordinator has acted on the view with this epoch.
    case viewShown(Epoch)
    /// Self-fence and record the reason, because XAPI has failed on this host.
    case fenceForToolstack
    /// The manager cannot prove that a guest's writes are over ([WRITE-2]).
    case fenceForGuest(hasLostDisk: Bool)
    /// [CONF-1]: have the next view name another pool configuration.
    case configure(ConfigurationChange)
    /// [CONF-2]: the pool configuration with this id is fully in force in this run.
    case configured(UInt32)
    /// [LEAVE-3]: the system is ending all processes; stop the guests and issue the tombstone.
    case shutDown
    /// [FAULT-11]: whether every heartbeat port of this host has lost its carrier.
    case linksLost(Bool)
    /// From the manager: whether a host has the only current copy of a disk ([FAULT-12]).
    case spare(HostIndex, Bool)
    /// [RESTART-1]: whether the daemon is to be restarted; `EngineStatus.mayRestart` says when it may exit.
    case restart(Bool)
    /// [GATE-1]: whether a gate is in force here that all writes and traffic of the pool's VMs pass.
    case gate(Bool)
    /// [RECOVER-1]: every host has abandoned the statefile, so an emergency disable waits for no peer.
    case allAbandoned
}

/// Whether a request was accepted.
public enum RequestAnswer: UInt8, BitwiseCopyable, Sendable {
    /// The request is done or in progress.
    case accepted
    /// Guests run on this host.
    case guestsRun
    /// This host is not in the state that the request needs.
    case wrongPhase
    /// No such host, or not in the state that the request needs.
    case wrongHost
}
