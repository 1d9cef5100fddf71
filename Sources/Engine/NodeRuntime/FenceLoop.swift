import LivesetEngine
public import PoolModel

/// Feeds the watchdog while the lease is current, and stops the host when it is not ([TIME-1], section 5).
///
/// The loop depends only on one atomic word. If the engine hangs, the lease in that word expires. Each turn
/// takes commands, reads the word and the clock, compares them, feeds, and reads the clock again. If the
/// lease ended during the feed, the host is reset at once, because the feed may have armed the watchdog for
/// another watchdog timeout W. A slow device alone causes no reset (decision 0062). Before the first lease
/// the loop neither feeds nor fences ([LEASE-2], [LEASE-3]).
///
/// When the lease ends or the engine orders a fence, the loop stops feeding at once. It gives the rest of the
/// process `Timing.fenceLimit` to stop guests and write fence reason, and then fires. It fires at once on
/// `Order.fire`, or if it notices the expiry more than W late, which means that the host slept. It calls
/// reboot(2) only if no watchdog is open or the watchdog's reset is overdue (decision 0020).
///
/// If the host has a gate, the loop also stores each lease there. After the lease the loop feeds only while
/// the engine permits that and a fresh check shows that nothing can leave the host ([GATE-2]).
///
/// The loop's thread, or a simulator, calls `turn()` repeatedly and sleeps until the returned instant or a
/// wake. A simulator may call the two halves, `look()` and `act()`, and pause between them. Nothing here
/// allocates, locks, logs or calls the engine.
public struct FenceLoop<
    Clock: HostClock & ~Copyable,
    Watchdog: WatchdogPort & ~Copyable,
    Trigger: FirePort & ~Copyable
>: ~Copyable {
    private let link: FenceLink
    private let clock: Clock
    private var watchdog: Watchdog
    private var trigger: Trigger
    private let gate: (any GatePort)?
    /// How much longer than the lease the gate stays open, during a planned restart ([RESTART-1]).
    private var allowance = TimeSpan.zero
    /// The timeout that the engine asks for outside of such a restart.
    private let usualTimeout: TimeSpan
    private var timing: Timing
    private var sequenceEnd: MonotonicInstant?
    private var lastGoodFeed: MonotonicInstant?
    private var plannedTurn: MonotonicInstant?
    /// The device kept running after a disarm by permit, so it is fed without a lease until it is reopened.
    private var isUnstoppable: Bool
    /// The lease that the last `look()` read, and when it did.
    private var lease = LeaseState.none
    private var checkedAt = MonotonicInstant.distantPast
    /// The end of the last lease that `look()` read; nil before the first.
    private var lastLeaseEnd: MonotonicInstant?
    private var firstFiredAt: MonotonicInstant?
    private let mutation: Mutation

    /// A loop over these ports.
    ///
    /// `timing` holds the configured watchdog timeout W, or the read-back W of an inherited device.
    /// `isUnstoppable` means that a former run disarmed the open device by permit but could not stop it.
    public init(
        link: FenceLink,
        clock: consuming Clock,
        watchdog: consuming Watchdog,
        trigger: consuming Trigger,
        gate: (any GatePort)? = nil,
        timing: Timing,
        usualTimeout: TimeSpan? = nil,
        isUnstoppable: Bool = false,
        mutation: Mutation = Mutation()
    ) {
        self.link = link
        self.clock = clock
        self.watchdog = watchdog
        self.trigger = trigger
        self.gate = gate
        self.usualTimeout = usualTimeout ?? timing.watchdog
        self.timing = timing
        self.isUnstoppable = isUnstoppable
        self.mutation = mutation
        link.show(fenceLimit: timing.fenceLimit)
    }

    /// Runs one turn and returns the latest time for the next.
    public mutating func turn() -> MonotonicInstant {
        look()
        return act()
    }

    /// The first half of a turn: takes commands, reads the word, then the clock.
    public mutating func look() {
        processCommands()
        lease = link.lease
        if case .until(let end) = lease { lastLeaseEnd = max(end, lastLeaseEnd ?? end) }
        checkedAt = clock.now()
        countLateness(at: checkedAt)
    }

    /// Whether `act()` will feed, because the last `look()` found a current lease and an open device.
    public var isAboutToFeed: Bool {
        if case .until(let end) = lease { checkedAt < end && watchdog.isOpen } else { false }
    }

    /// The second half of a turn: feeds, fences or fires, and returns the latest time for the next turn.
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
            return runFenceSequence(at: checkedAt)
        case .none:
            return idle(at: checkedAt)
        case .until(let end):
            guard checkedAt < end else {
                if let next = waitBehindGate(leaseEnd: end) { return next }
                // If the lease was just renewed, check again at once.
                guard link.latch(.leaseExpired, ifStill: end) else { return checkedAt }
                return runFenceSequence(at: checkedAt)
            }
            let late = mutation.gateTakesDuration ? clock.now() - checkedAt : .zero
            gate?.open(until: end + allowance + late)
            return feed(leaseEnd: end, checkedAt: checkedAt)
        }
    }

    /// Feeds without a lease if that is safe, and returns the next turn; nil if the host must be fenced.
    private mutating func waitBehindGate(leaseEnd: MonotonicInstant) -> MonotonicInstant? {
        guard let gate, watchdog.isOpen, link.isIsolationPermitted(at: checkedAt) else { return nil }
        // Take back the gate's extra time for a restart: a host that waits for a lease is not being
        // restarted.
        if allowance > .zero { gate.open(until: leaseEnd) }
        let sealedAt = gate.sealedAt
        let isSealed = sealedAt >= leaseEnd && checkedAt - sealedAt < timing.watchdog
        guard isSealed || mutation.fedUnsealed else {
            guard checkedAt - leaseEnd < timing.sealWait else { return nil }
            link.show(.isolated)
            return checkedAt + timing.feedPeriod / 8
        }
        link.show(.isolated)
        link.countFeed(succeeded: watchdog.feed())
        // Move this forward, so that a later fence does not mistake the wait for a sleep of the host.
        lastLeaseEnd = checkedAt
        return checkedAt + timing.feedPeriod / 2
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
        let mayIsolate = gate != nil && link.isIsolationPermitted(at: after)
        guard after < leaseEnd || hasRenewed(leaseEnd) || mayIsolate || mutation.feedUnchecked else {
            link.latchFire(.stalledFeed)
            return fire(at: after)
        }
        if succeeded {
            lastGoodFeed = checked
            return min(leaseEnd, checked + timing.feedPeriod)
        }
        let firstFailure = lastGoodFeed ?? checked
        lastGoodFeed = firstFailure
        // A device that cannot be fed resets the host after W anyway, so stop the guests before that.
        guard checked - firstFailure < timing.feedRetryLimit else {
            _ = link.latch(.watchdogUnavailable, ifStill: leaseEnd)
            return after
        }
        return min(leaseEnd, checked + timing.feedPeriod / 4)
    }

    /// Whether the lease was extended during a slow feed.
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

    private mutating func runFenceSequence(at now: MonotonicInstant) -> MonotonicInstant {
        // The host slept, and the watchdog paused with it. Peers may certify it dead at any moment.
        if sequenceEnd == nil, let end = lastLeaseEnd, now - end > timing.watchdog,
            !mutation.longOverUnnoticed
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
        // An orderly reboot stops the watchdog before it shuts down devices. A dead disk can then block it
        // forever with guests still running. So do not reboot while the watchdog can still reset the host.
        let watchdogEnd = first + timing.watchdog + timing.feedPeriod + timing.resetDelay
        if !watchdog.isOpen || now >= watchdogEnd { trigger.reboot() }
        return now + .seconds(1)
    }

    // MARK: commands

    private mutating func processCommands() {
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
        // If an unstoppable device rejects the new timeout, the loop keeps feeding it.
        if case .opened(let readBack) = outcome {
            isUnstoppable = false
            timing = timing.withWatchdog(readBack: readBack)
            link.show(fenceLimit: timing.fenceLimit)
        }
        // Give the gate its usual deadline again before the engine learns that the restart is over.
        allowance = max(.zero, timeout - usualTimeout)
        if case .until(let end) = link.lease { gate?.open(until: end + allowance) }
        link.answer(.watchdogOpened(outcome))
    }

    private mutating func disarm(_ permit: DisarmPermit) {
        if link.lease == .fire { return }
        switch watchdog.disarm(permit) {
        case .disarmed: isUnstoppable = false
        case .staysArmed: isUnstoppable = true
        }
        (sequenceEnd, lastGoodFeed, lastLeaseEnd, allowance) = (nil, nil, nil, .zero)
        gate?.open(until: .distantFuture)
        link.unlatch()
    }

    private func countLateness(at now: MonotonicInstant) {
        guard let plannedTurn, now - plannedTurn > timing.feedPeriod / 2 else { return }
        link.countLateTurn()
    }
}
