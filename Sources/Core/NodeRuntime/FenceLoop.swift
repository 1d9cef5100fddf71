import LivesetEngine
public import PoolModel

/// Feeds the watchdog while the lease is current, and stops the host when it is not ([TIME-1], section 5).
///
/// It trusts nobody: it reads one atomic word, and when the engine hangs, the word simply grows old. One
/// turn: take commands, read the word, read the clock, compare, feed, read the clock again. When the lease
/// ended before the feed was over, the host is reset at once: the feed may have armed the watchdog for
/// another W. A device that is only slow resets nobody (docs/decisions/0062). Before the first lease it
/// neither feeds nor fences ([LEASE-2], [LEASE-3]).
///
/// At the end of the lease, or when the engine says so, it stops feeding at once, gives the rest of the
/// process `Timing.fenceLimit` to stop guests and to write last words, and then fires. `Order.fire` fires
/// at once, and so does the end of a lease that is noticed more than W late: the host slept. reboot(2) comes
/// only where no watchdog is open, or after the time at which it should have reset the host
/// (docs/decisions/0020).
///
/// Driven by its own thread (or a simulator): call `turn()`, sleep until the instant it returns or a wake,
/// repeat. A simulator may call the halves of a turn, `look()` and `act()`, with a stop between them. Nothing
/// here allocates, locks, logs or calls the engine.
public struct FenceLoop<
    Clock: HostClock & ~Copyable,
    Watchdog: WatchdogPort & ~Copyable,
    Trigger: FirePort & ~Copyable
>: ~Copyable {
    private let link: FenceLink
    private let clock: Clock
    private var watchdog: Watchdog
    private var trigger: Trigger
    private var timing: Timing
    private var sequenceEnd: MonotonicInstant?
    private var lastGoodFeed: MonotonicInstant?
    private var plannedTurn: MonotonicInstant?
    /// Disarmed by permit, but the device does not stop: fed without a lease until it is opened anew.
    private var isUnstoppable: Bool
    /// What the last look saw, and when.
    private var lease = LeaseState.none
    private var checkedAt = MonotonicInstant.distantPast
    /// The end of the last lease that a look saw; nil before the first.
    private var lastLeaseEnd: MonotonicInstant?
    private var firstFiredAt: MonotonicInstant?
    private let mutation: Mutation

    /// A loop over these ports.
    ///
    /// `timing` holds the configured W, or the read-back one of an inherited device. `isUnstoppable`: the
    /// open device was disarmed by permit in a former run, which could not stop it.
    public init(
        link: FenceLink,
        clock: consuming Clock,
        watchdog: consuming Watchdog,
        trigger: consuming Trigger,
        timing: Timing,
        isUnstoppable: Bool = false,
        mutation: Mutation = Mutation()
    ) {
        self.link = link
        self.clock = clock
        self.watchdog = watchdog
        self.trigger = trigger
        self.timing = timing
        self.isUnstoppable = isUnstoppable
        self.mutation = mutation
        link.show(fenceLimit: timing.fenceLimit)
    }

    /// One turn; returns until when the thread may sleep at most.
    public mutating func turn() -> MonotonicInstant {
        look()
        return act()
    }

    /// The first half of a turn: takes commands, reads the word, then the clock.
    public mutating func look() {
        takeCommands()
        lease = link.lease
        if case .until(let end) = lease { lastLeaseEnd = end }
        checkedAt = clock.now()
        countLateness(at: checkedAt)
    }

    /// Whether the last look found a current lease and an open device: `act` feeds.
    public var isAboutToFeed: Bool {
        if case .until(let end) = lease { checkedAt < end && watchdog.isOpen } else { false }
    }

    /// The second half: feeds, fences or fires by what the look saw; returns until when the thread may sleep.
    public mutating func act() -> MonotonicInstant {
        let next = actOnLook()
        plannedTurn = next
        return next
    }

    private mutating func actOnLook() -> MonotonicInstant {
        switch lease {
        case .fire:
            return fire(at: checkedAt)
        case .fencing:
            return climb(at: checkedAt)
        case .none:
            return idle(at: checkedAt)
        case .until(let end):
            guard checkedAt < end else {
                // Renewed in this very moment: look again at once.
                guard link.latch(.leaseExpired, ifStill: end) else { return checkedAt }
                return climb(at: checkedAt)
            }
            return feed(leaseEnd: end, checkedAt: checkedAt)
        }
    }

    // MARK: feeding

    private mutating func feed(leaseEnd: MonotonicInstant, checkedAt checked: MonotonicInstant)
        -> MonotonicInstant
    {
        guard watchdog.isOpen else {
            link.show(.disarmed)
            return min(leaseEnd, checked + timing.feedPeriod)
        }
        link.show(.feeding)
        let succeeded = watchdog.feed()
        let after = clock.now()
        link.countFeed(succeeded: succeeded)
        guard after < leaseEnd || hasRenewed(leaseEnd) || mutation.feedUnchecked else {
            link.latchFire(.stalledFeed)
            return fire(at: after)
        }
        if succeeded {
            lastGoodFeed = checked
            return min(leaseEnd, checked + timing.feedPeriod)
        }
        let firstFailure = lastGoodFeed ?? checked
        lastGoodFeed = firstFailure
        // A device that takes no food resets the host after W anyway: better to stop guests before that.
        guard checked - firstFailure < timing.watchdog / 2 else {
            _ = link.latch(.watchdogUnavailable, ifStill: leaseEnd)
            return after
        }
        return min(leaseEnd, checked + timing.feedPeriod / 4)
    }

    /// Whether a later lease came while the device took its time.
    private func hasRenewed(_ end: MonotonicInstant) -> Bool {
        if case .until(let newer) = link.lease { newer > end } else { false }
    }

    private mutating func idle(at now: MonotonicInstant) -> MonotonicInstant {
        sequenceEnd = nil
        lastGoodFeed = nil
        guard isUnstoppable else {
            link.show(watchdog.isOpen ? .waiting : .disarmed)
            return now + .seconds(1)
        }
        link.show(.unstoppable)
        link.countFeed(succeeded: watchdog.feed())
        return now + timing.feedPeriod
    }

    // MARK: fencing

    private mutating func climb(at now: MonotonicInstant) -> MonotonicInstant {
        // Everything stood still, the watchdog too: the host slept. Others may count it dead at any moment.
        if sequenceEnd == nil, let end = lastLeaseEnd, now - end > timing.watchdog, !mutation.longOverUnnoticed
        {
            link.latchFire(.leaseExpired)
            return fire(at: now)
        }
        let end = sequenceEnd ?? now + timing.fenceLimit
        sequenceEnd = end
        guard now < end else { return fire(at: now) }
        link.show(.fencing)
        return end
    }

    private mutating func fire(at now: MonotonicInstant) -> MonotonicInstant {
        link.show(.fired)
        let first = firstFiredAt ?? now
        firstFiredAt = first
        trigger.fire(guestsStopped: link.areGuestsStopped)
        // The kernel's orderly reboot stops the watchdog before it shuts devices down, where a dead disk can
        // hold it for ever with guests still running: not while the watchdog is what makes the end certain.
        let watchdogEnd = first + timing.watchdog + timing.feedPeriod + timing.resetDelay
        if !watchdog.isOpen || now >= watchdogEnd { trigger.reboot() }
        return now + .seconds(1)
    }

    // MARK: commands

    private mutating func takeCommands() {
        for _ in 0..<8 {
            guard let command = link.nextCommand() else { return }
            switch command {
            case .open(let timeout): open(timeout: timeout)
            case .disarm(let permit): disarm(permit)
            }
        }
    }

    private mutating func open(timeout: TimeSpan) {
        switch link.lease {
        case .fencing, .fire:
            link.answer(.watchdogOpened(.failed))
            return
        case .none, .until:
            break
        }
        let outcome = watchdog.open(timeout: timeout)
        // One that cannot be stopped and takes no new timeout is not left unfed.
        if case .opened(let readBack) = outcome {
            isUnstoppable = false
            timing = timing.withWatchdog(readBack: readBack)
            link.show(fenceLimit: timing.fenceLimit)
        }
        link.answer(.watchdogOpened(outcome))
    }

    private mutating func disarm(_ permit: DisarmPermit) {
        if link.lease == .fire { return }
        switch watchdog.disarm(permit) {
        case .disarmed: isUnstoppable = false
        case .staysArmed: isUnstoppable = true
        }
        (sequenceEnd, lastGoodFeed, lastLeaseEnd) = (nil, nil, nil)
        link.unlatch()
    }

    private func countLateness(at now: MonotonicInstant) {
        guard let plannedTurn, now - plannedTurn > timing.feedPeriod / 2 else { return }
        link.countLateTurn()
    }
}
