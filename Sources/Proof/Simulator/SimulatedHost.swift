import LivesetEngine
import ManagerCore
import PoolModel

/// What a storage path does to the I/O of its host.
enum PathState: UInt8, BitwiseCopyable, Sendable {
    /// I/O completes normally.
    case healthy
    /// New I/O waits, and completed I/O is not acknowledged.
    case stalled
    /// I/O fails and no write lands.
    case erroring
}

/// The slot contents that other hosts can rely on.
struct AcknowledgedSlot: BitwiseCopyable, Sendable {
    var vouches = PerHost<IncarnationNumber>(repeating: .none)
    var ballotInstance = Epoch.zero
}

/// The faults to inject into a host's next I/O.
struct NextIO: BitwiseCopyable, Sendable {
    var tearsWrite = false
    var failsWrite = false
    var failsRead = false
}

/// The watchdog device of a host: knows nothing of the daemon.
struct SimulatedWatchdog: BitwiseCopyable, Sendable {
    var isArmed = false
    /// The watchdog's timeout (W), as the daemon set it.
    var timeout = TimeSpan.zero
    /// When the watchdog times out, in simulated nanoseconds.
    var deadline: Int64 = 0
    /// When the watchdog really resets: the deadline and the driver's delay.
    var firesAt: Int64 = 0
    /// An event for the watchdog is in the queue.
    var isScheduled = false
    /// Generation of that event.
    var epoch: UInt32 = 0
}

/// A host's state apart from its daemon; only the world accesses it.
final class SimulatedHost {
    let index: HostIndex
    /// The machine's index in the world: its row, or an index above all rows for a clone.
    let place: Int
    /// For a clone: nothing reaches it over the network, and nothing gets out.
    var reachesOnlyStorage = false
    var settings: EngineSettings
    private let time: WorldTime
    let bootClock: SimulatedBootClock
    var hasPower = false
    var isUp = false
    var boot = BootID.none
    /// Identifies stale events; it increases with each daemon start, daemon exit and power loss.
    var runNumber: UInt32 = 0
    /// The daemon that runs here, frozen or not.
    var run: DaemonRun?
    var watchdog = SimulatedWatchdog()
    /// The host's gate; nil if this boot cannot have one.
    var gate: SimulatedGate?
    /// What becomes of the host's I/O: the state of its cable, or a stall if the host reaches no portal.
    var path = PathState.healthy
    var cable = PathState.healthy
    var portals = PortalState()
    /// The host's part in a created pool; nil if it has none.
    var changes: SimulatedChangePort?
    /// The copy of the statefile that this host sees instead of the original, if any.
    var copy: SharedDisk?
    /// The path hangs once the next slot write is acknowledged.
    var stallsAfterSlot = false
    /// I/O that hangs in the path.
    var held: [Int] = []
    /// The incarnation file, which survives crashes and reboots.
    var file: PersistedIncarnation?
    /// The file was written on this machine, not copied to it.
    var isFileOwn = true
    /// In a world without managers, the host is known to run no VM of the pool ([LEAVE-5]).
    var isEmptied = false
    var isFileSpoilt = false
    var persistFails = false
    var persistsFail = false
    var watchdogFails = false
    var feedsFail = false
    var hasNoWayOut = false
    var lateness = WatchdogLateness.byChance
    /// The timeout that the device uses regardless of the requested one.
    var watchdogReadBack: TimeSpan?
    var sysrqBroken = false
    /// The faults for the next I/O that reaches the disk.
    var nextIO = NextIO()
    /// The signing key of the next daemon run, and a second key that it accepts.
    var key = World.keyAtStart
    var previousKey: UInt64?
    /// The digests of records that it accepts under a retired key ([CONF-4]).
    var keptRecords: Set<UInt64> = []
    /// The hosts whose present address it does not have.
    var unknownAddresses = HostSet()
    var provesGuestStop = true
    /// The descriptor of the watchdog waits for the next run.
    var descriptorKept = false
    /// The last run had disarmed the watchdog, which could not be stopped.
    var wasDisarmed = false
    /// What the daemon sees of its links.
    var linksUp = true
    var areAllLinksDown = false
    /// The networks without carrier, as bits.
    var carriersLost: UInt8 = 0
    /// Guests that run here, as bits.
    var guests: UInt64 = 0
    var hypervisor: SimulatedHypervisor?
    var standby = StandbyFaults()
    var mirrorFaults: Set<SimulatedMirror.Fault> = []
    var manager: ManagerRun?
    /// What the host's managers' services have saved, by name.
    var serviceFiles: [String: ServiceFile] = [:]
    let localCopy = SimulatedCopyFile()
    /// What the host's hypervisor keeps on the host's disk, by VM.
    var libvirt = LibvirtFiles()

    /// Counts the runs of the manager, so that the events of an earlier run are dropped.
    var managerRun: UInt32 = 0
    /// What the host's daemon has woken its manager for.
    var wakeUp: Set<Int>?
    /// Late writes to the record area, by landing time; a path that answers with errors leaves thousands.
    var lateRecordWrites: [Int64: [RecordWrite]] = [:]
    /// The end of a suspend or pause, in nanoseconds of the world.
    var asleepUntil: Int64 = 0
    /// A daemon on this machine has taken a number at some time.
    var hasHadNumber = false
    /// When the last event of this machine was noted, in nanoseconds of the world.
    var announcedAt: Int64 = 0
    var selfFencesInRow: UInt8 = 0
    var triggers: [Interruption] = []

    // What the oracles know of the host.
    var number = IncarnationNumber.none
    /// The number under which this boot has held a lease and may still run guests.
    var dangerous: IncarnationNumber?
    var phase = HostPhase.empty
    var view = View.zero
    var certified = HostSet()
    var isActing = false
    /// Issue time of the newest good round of this run, on its own clock.
    var lastGoodRound = MonotonicInstant.distantPast
    /// The newest acknowledged slot of this run.
    var acknowledged = AcknowledgedSlot()
    var lastSlotSequence: UInt64 = 0
    /// The number whose tombstone it issued.
    var tombstone = IncarnationNumber.none
    var lastReceive = MonotonicInstant.distantPast
    var evidence = HostEvidence()
    var isStorageLost = false
    var waitsFor: (JoinObstacle, HostSet)?

    init(index: HostIndex, place: Int, settings: EngineSettings, time: WorldTime) {
        self.index = index
        self.place = place
        self.settings = settings
        self.time = time
        bootClock = SimulatedBootClock(time)
    }

    /// Every device works as it should again.
    func mendDevices() {
        (sysrqBroken, persistFails, persistsFail) = (false, false, false)
        (watchdogFails, feedsFail) = (false, false)
        stallsAfterSlot = false
        nextIO = NextIO()
    }

    /// The path as the manager finds it, whose packets do not pass a closed gate.
    var managersPath: PathState { gate?.isClosed == true ? .stalled : path }

    /// What the host's own clock shows.
    var now: MonotonicInstant { bootClock.now }

    /// How the host's own clock runs.
    var clock: ClockCourse {
        get { bootClock.course }
        set { bootClock.course = newValue }
    }

    /// The timing that its daemon uses.
    var timing: Timing { run?.timing ?? settings.timing }

    /// Whether a daemon runs here, frozen or not.
    var daemonRuns: Bool { run != nil }

    /// Whether any of these threads of its daemon is frozen.
    func isFrozen(_ threads: HostThreads) -> Bool {
        run?.isFrozen(threads, at: time.nanoseconds) ?? false
    }
}
