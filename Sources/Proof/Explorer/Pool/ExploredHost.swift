import LivesetEngine
import PoolModel

/// A host's state apart from its engine: hardware, incarnation file, storage loop, fence loop and oracle
/// data.
struct ExploredHost: Sendable {
    let row: HostIndex

    // Hardware
    var hasPower = false
    /// Counts the host's boots; stands for the kernel's boot id.
    var boot: UInt64 = 0
    var file: PersistedIncarnation?
    var pathIsLost = false
    var cableIsOut = false
    /// The host can neither stop its VMs nor reset itself.
    var resetFails = false
    /// When the watchdog resets the host; nil while the watchdog is not armed.
    var resetsAt: MonotonicInstant?
    /// The timeout that the watchdog was last given.
    var watchdog = PoolTimes.timing.watchdog
    /// When the host's gate closes; `distantFuture` without one.
    var gateUntil = MonotonicInstant.distantFuture
    /// The id of the pool configuration on its disk; 0 for none.
    var configuration: UInt32 = 0

    // The current run of its daemon
    /// Counts the runs; stands for the run's nonce.
    var run: UInt64 = 0
    var round: RoundUnderWay?
    /// This run has opened the watchdog.
    var isOpen = false
    /// The lease word; `distantPast` before the first lease of the run.
    var lease = MonotonicInstant.distantPast
    /// Until when the fence loop may feed without a lease.
    var permitUntil = MonotonicInstant.distantPast
    /// When the latched fence loop resets the host; it never feeds again.
    var firesAt: MonotonicInstant?
    /// The engine is frozen until then.
    var engineStandsUntil: MonotonicInstant?
    /// Every program is frozen until then.
    var standsUntil: MonotonicInstant?
    /// When the fence loop of a stalled host checked its lease; the feed is still pending.
    var checkedAt: MonotonicInstant?

    // What the oracles know
    /// The number under which its engine works.
    var number = IncarnationNumber.none
    /// The number under which this boot has held a lease, while it may still run VMs.
    var dangerous: IncarnationNumber?
    /// VMs run here.
    var hasGuests = false
    /// No VM is ever started here.
    var isIdle = false
    /// The highest incarnation number that any host considers dead.
    var deadUpTo = IncarnationNumber.none
    var adopted = Epoch.zero
    var isActing = false
    var lastGoodRound = MonotonicInstant.distantPast

    init(row: HostIndex) { self.row = row }

    /// Whether the host's programs run.
    var runs: Bool { hasPower && standsUntil == nil }
    /// Whether the host's engine runs.
    var thinks: Bool { runs && engineStandsUntil == nil }

    /// Ends the daemon's run and leaves the watchdog device unchanged.
    mutating func endRun() {
        (round, isOpen, lease, firesAt) = (nil, false, .distantPast, nil)
        (engineStandsUntil, standsUntil, checkedAt, permitUntil) = (nil, nil, nil, .distantPast)
        (number, adopted, isActing, lastGoodRound) = (.none, .zero, false, .distantPast)
    }

    /// Nothing runs here any more.
    mutating func losePower() {
        endRun()
        (hasPower, resetFails, resetsAt, gateUntil) = (false, false, nil, .distantFuture)
        (dangerous, hasGuests) = (nil, false)
    }
}

extension ExploredHost: StateCodable {
    /// Codes every field except the row, which follows from the host's position.
    mutating func code(in coder: inout StateCoder) {
        coder.code(&hasPower)
        coder.code(&boot)
        coder.code(&file, blank: PersistedIncarnation(boot: .none, number: .none, mark: .taken))
        coder.code(&configuration)
        coder.code(&pathIsLost)
        coder.code(&cableIsOut)
        coder.code(&resetFails)
        coder.code(&resetsAt, blank: .distantPast)
        coder.code(&watchdog)
        coder.code(&run)
        if let round { coder.encode(round) }
        coder.code(&isOpen)
        coder.code(&lease)
        coder.code(&gateUntil)
        coder.code(&permitUntil)
        coder.code(&firesAt, blank: .distantPast)
        coder.code(&engineStandsUntil, blank: .distantPast)
        coder.code(&standsUntil, blank: .distantPast)
        coder.code(&checkedAt, blank: .distantPast)
        coder.code(&number)
        coder.code(&dangerous, blank: .none)
        coder.code(&hasGuests)
        coder.code(&isIdle)
        coder.code(&deadUpTo)
        coder.code(&adopted)
        coder.code(&isActing)
        coder.code(&lastGoodRound)
    }
}
