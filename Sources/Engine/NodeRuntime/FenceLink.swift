public import LivesetEngine
public import PoolModel
import Synchronization

/// What the fence loop does at the moment.
public enum FencePhase: UInt8, BitwiseCopyable, Sendable, CaseIterable {
    /// The watchdog is not open here; nothing is fed.
    case disarmed = 0
    /// The watchdog is open, and no lease has come yet: neither feeds nor fences ([LEASE-3]).
    case waiting = 1
    /// Feeds while the lease is current.
    case feeding = 2
    /// Feeding has stopped; the rest of the process has a limited time to stop guests and report.
    case fencing = 3
    /// Fired, or tried to: the unfed watchdog is the last resort.
    case fired = 4
    /// Disarmed by permit, but the device cannot be stopped: fed as long as this host runs.
    case unstoppable = 5
    /// The lease is over and the gate is closed: feeds while the engine permits that ([GATE-2]).
    case isolated = 6

    /// Whether this host was disarmed by permit or never armed, so it needs no lease and its daemon may exit.
    public var isDisarmed: Bool { self == .disarmed || self == .unstoppable }
}

/// A command from the engine loop to the fence loop; the lease is passed separately.
public enum FenceLoopCommand: BitwiseCopyable, Sendable {
    /// Open and arm the watchdog; answered with `EngineInput.watchdogOpened`.
    case open(timeout: TimeSpan)
    /// Disarm and close the watchdog.
    case disarm(DisarmPermit)
}

/// What the fence loop's lease word says.
public enum LeaseState: BitwiseCopyable, Sendable, Equatable {
    /// No lease yet, or none any more after a disarm.
    case none
    /// The host may run until then.
    case until(MonotonicInstant)
    /// Latched: this host stops itself.
    case fencing
    /// Latched: reset the host now.
    case fire
}

/// Everything that the engine loop and the fence loop share: one atomic lease word, one ring, a few counters.
///
/// The word holds the lease's end in nanoseconds of the boot clock, or one of three special values far below
/// any instant. Only a disarm by permit clears *fencing*. Nothing clears *fire*.
public final class FenceLink: Sendable {
    private static let noLease = Int64.min
    private static let fencingWord = Int64.min + 1
    private static let fireWord = Int64.min + 2

    private let word = Atomic<Int64>(FenceLink.noLease)
    private let isolationWord = Atomic<Int64>(FenceLink.noLease)
    private let reason = Atomic<UInt8>(0)
    private let phaseCode = Atomic<UInt8>(0)
    private let feeds = Atomic<Int>(0)
    private let failures = Atomic<Int>(0)
    private let late = Atomic<Int>(0)
    private let limit = Atomic<Int64>(0)
    private let stopOrdered = Atomic<Bool>(false)
    private let stopProven = Atomic<Bool>(false)
    private let commands = Ring<FenceLoopCommand>(capacity: 8)
    private let fenceWaker: any LoopWaker
    private let stopWaker: any LoopWaker
    private let engineWaker: any LoopWaker

    /// The fence loop's answers; the engine loop is their consumer.
    ///
    /// If the ring is full, the answer is dropped and counted.
    public let answers = Ring<EngineInput>(capacity: 8)

    /// Creates a link with a waker for each thread; `guestStopper` is woken when a fence begins.
    public init(fence: any LoopWaker, engine: any LoopWaker, guestStopper: any LoopWaker) {
        fenceWaker = fence
        engineWaker = engine
        stopWaker = guestStopper
    }

    // MARK: any thread

    /// What the fence loop does.
    public var phase: FencePhase { FencePhase(rawValue: phaseCode.load(ordering: .acquiring)) ?? .disarmed }
    /// Why this host stops itself, once it does.
    public var fenceReason: SelfFenceReason? { SelfFenceReason(rawValue: reason.load(ordering: .acquiring)) }
    /// Whether the engine ordered the guests stopped; its waker is `guestStopper`.
    ///
    /// A lease expiry that only the fence loop noticed does not set this. In an *enabling* pool, the engine
    /// responds to that expiry by disarming ([JOIN-3]).
    public var isGuestStopOrdered: Bool { stopOrdered.load(ordering: .acquiring) }
    /// Whether every guest is proved stopped since a fence began.
    public var areGuestsStopped: Bool { stopProven.load(ordering: .acquiring) }
    /// Records that every guest is proved stopped; the guest stopper calls this.
    public func recordGuestsStopped() { stopProven.store(true, ordering: .releasing) }
    /// What the lease word says.
    public var lease: LeaseState { FenceLink.state(of: word.load(ordering: .acquiring)) }
    /// How long a fence may take, based on the watchdog's actual timeout (`Timing.fenceLimit`).
    public var fenceLimit: TimeSpan { TimeSpan(nanoseconds: limit.load(ordering: .acquiring)) }
    /// How often the watchdog was fed.
    public var feedCount: Int { feeds.load(ordering: .relaxed) }
    /// How often feeding the watchdog failed.
    public var feedFailureCount: Int { failures.load(ordering: .relaxed) }
    /// How often the loop woke more than half a feed period late: an early sign of starvation.
    public var lateTurnCount: Int { late.load(ordering: .relaxed) }
    /// How many commands found the ring full; each latched a fence, because the fence loop must be stuck.
    public var refusedCommandCount: Int { commands.refusedCount }

    // MARK: engine loop

    /// Allows the fence loop to feed until `end`; false if a fence is latched, which no lease can cancel.
    @discardableResult
    public func renew(until end: MonotonicInstant) -> Bool {
        precondition(end.nanoseconds > FenceLink.fireWord, "a lease ends at an instant of the boot clock")
        let first: Bool
        switch lease {
        case .none: first = true
        // If the host is isolated, wake the fence loop, so that the gate opens at once.
        case .until: first = phase == .isolated
        case .fencing, .fire: return false
        }
        guard replaceUnlessLatched(by: end.nanoseconds) else { return false }
        if first { fenceWaker.wake() }
        return true
    }

    /// Allows the fence loop to feed without a lease until `end`, while nothing can leave the host.
    public func permitIsolation(until end: MonotonicInstant) {
        isolationWord.store(end.nanoseconds, ordering: .releasing)
    }

    /// Queues a command; a full ring means that the fence loop is stuck, so the host is fenced.
    public func command(_ command: FenceLoopCommand) {
        switch command {
        case .open: break
        case .disarm: _ = replaceUnlessLatched(by: FenceLink.noLease)
        }
        if !commands.push(command) { fence(.watchdogUnavailable) }
        fenceWaker.wake()
    }

    /// Latches *fencing*: feeding stops, and the time-limited fence sequence begins.
    public func fence(_ why: SelfFenceReason) {
        recordReason(why)
        // If the fence loop wins the race, the word is latched anyway.
        _ = replaceUnlessLatched(by: FenceLink.fencingWord)
        stopOrdered.store(true, ordering: .releasing)
        fenceWaker.wake()
        stopWaker.wake()
    }

    /// Latches *fire* and wakes the fence loop, which resets the host at once.
    public func fire() {
        word.store(FenceLink.fireWord, ordering: .releasing)
        fenceWaker.wake()
    }

    // MARK: fence loop

    func isIsolationPermitted(at now: MonotonicInstant) -> Bool {
        now.nanoseconds < isolationWord.load(ordering: .acquiring)
    }

    /// The next command, if any.
    func nextCommand() -> FenceLoopCommand? { commands.pop() }

    /// Latches *fencing* if the word still says `seen`; false when it was renewed in between.
    func latch(_ why: SelfFenceReason, ifStill seen: MonotonicInstant) -> Bool {
        let (exchanged, _) = word.compareExchange(
            expected: seen.nanoseconds,
            desired: FenceLink.fencingWord,
            ordering: .acquiringAndReleasing
        )
        guard exchanged else { return false }
        recordReason(why)
        engineWaker.wake()
        return true
    }

    /// Latches *fire* from inside the fence loop.
    func latchFire(_ why: SelfFenceReason) {
        recordReason(why)
        word.store(FenceLink.fireWord, ordering: .releasing)
        engineWaker.wake()
    }

    /// Clears a *fencing* latch after a disarm by permit.
    func unlatch() {
        let (exchanged, _) = word.compareExchange(
            expected: FenceLink.fencingWord,
            desired: FenceLink.noLease,
            ordering: .acquiringAndReleasing
        )
        guard exchanged else { return }
        reason.store(0, ordering: .releasing)
        stopOrdered.store(false, ordering: .releasing)
        stopProven.store(false, ordering: .releasing)
    }

    func answer(_ input: EngineInput) {
        answers.push(input)
        engineWaker.wake()
    }

    func show(_ phase: FencePhase) { phaseCode.store(phase.rawValue, ordering: .releasing) }

    func show(fenceLimit: TimeSpan) { limit.store(fenceLimit.nanoseconds, ordering: .releasing) }

    func countFeed(succeeded: Bool) {
        if succeeded { feeds.add(1, ordering: .relaxed) } else { failures.add(1, ordering: .relaxed) }
    }

    func countLateTurn() { late.add(1, ordering: .relaxed) }

    // MARK: the word

    private func recordReason(_ why: SelfFenceReason) {
        // The first reason stays.
        _ = reason.compareExchange(expected: 0, desired: why.rawValue, ordering: .acquiringAndReleasing)
    }

    /// Replaces the word unless it is latched.
    ///
    /// The retries are bounded: the only other writer is the fence loop, and its latch ends them.
    private func replaceUnlessLatched(by value: Int64) -> Bool {
        var seen = word.load(ordering: .acquiring)
        while seen != FenceLink.fencingWord && seen != FenceLink.fireWord {
            let (exchanged, original) = word.compareExchange(
                expected: seen,
                desired: value,
                ordering: .acquiringAndReleasing
            )
            if exchanged { return true }
            seen = original
        }
        return false
    }

    private static func state(of word: Int64) -> LeaseState {
        switch word {
        case noLease: .none
        case fencingWord: .fencing
        case fireWord: .fire
        default: .until(MonotonicInstant(nanoseconds: word))
        }
    }
}
