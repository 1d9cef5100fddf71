/// The single setting from which all protocol times are derived (section 3).
public enum TimingChoice: Hashable, Sendable {
    /// For a slow array or a multipath failover of half a minute: the certainly-dead time D is 72 s.
    case conservative
    /// The default profile: the certainly-dead time D is about 21 s.
    case standard
    /// The profile for a quiet array and network: the certainly-dead time D is about 11 s.
    case fast
    /// Derived from the longest storage stall that a host must survive.
    case storageStallTolerance(TimeSpan)
    /// Derived from XAPI's HA timeout T; see `TimingChoice.init(xapiTimeout:hostCount:)`.
    case xapi(TimeSpan)

    /// The choice for XAPI's timeout T.
    ///
    /// T counts as at least 20 s, and at least 1 s for each host, because each round reads every slot.
    public init(xapiTimeout: TimeSpan, hostCount: Int) {
        self = .xapi(max(xapiTimeout, .seconds(Double(max(20, hostCount)))))
    }

    /// The majority lease Tm under XAPI; nil for any other choice.
    ///
    /// It equals XAPI's timeout T, so that a death with a stall of up to T resets nobody.
    public var xapiMajorityLease: TimeSpan? {
        guard case .xapi(let timeout) = self else { return nil }
        return min(timeout, Timing.longestMajorityLease)
    }
}

/// All protocol times, derived from one `TimingChoice` and never set individually (section 3).
public struct Timing: BitwiseCopyable, Hashable, Sendable {
    /// h: how often a heartbeat is sent.
    public var heartbeatInterval: TimeSpan
    /// r: how often a statefile round starts.
    public var roundInterval: TimeSpan
    /// Tn: a peer is unheard after this time without a heartbeat.
    public var networkTimeout: TimeSpan
    /// Ts: storage is lost after this time without a good round.
    public var storageTimeout: TimeSpan
    /// G: age of the newest proof at which a host self-fences.
    public var grace: TimeSpan
    /// W: the watchdog's timeout, as read back from the device once it is open.
    public var watchdog: TimeSpan
    /// The driver's own delay between its timeout and the reset: ticks, second stages.
    public var resetDelay: TimeSpan
    /// The longest time that a packet is assumed to stay in flight after the gate; nil assumes no limit.
    public var drainTime: TimeSpan?

    /// rho: the largest error of a host's clock rate that the protocol allows for.
    public static let clockRateError = 500e-6

    /// The factor (1 + 2 rho) by which one host's time is stretched on another's clock.
    public static let clockStretch = 1 + 2 * clockRateError

    /// The default majority lease Tm: how long a majority outlives its other leases ([LEASE-Q]).
    public static let standardMajorityLease = TimeSpan.seconds(120)

    /// The default path-loss limit L: how long a host may lack its heartbeats or its storage ([FAULT-2]).
    ///
    /// The limit outlasts the 90 s for which slow LACP uses a dead link.
    public static let standardChannelLimit = TimeSpan.seconds(100)

    /// A: how much longer the watchdog waits during a planned restart of the daemon ([RESTART-1]).
    public static let standardRestartAllowance = TimeSpan.seconds(60)

    /// How long a host may wait behind its closed gate, unless the operator sets another limit ([GATE-2]).
    public static let standardIsolationLimit = TimeSpan.seconds(600)

    /// How long a host that was isolated waits for the others to return ([GATE-5]).
    public static let standardReturnWait = TimeSpan.seconds(60)

    /// The largest majority lease Tm that can be set.
    public static let longestMajorityLease = TimeSpan.seconds(3600)

    /// Derives the times from the operator's choice; they are not checked yet.
    public init(_ choice: TimingChoice) {
        resetDelay = .seconds(1)
        switch choice {
        case .conservative:
            (heartbeatInterval, roundInterval) = (.seconds(2), .seconds(2))
            (networkTimeout, storageTimeout) = (.seconds(20), .seconds(10))
            (grace, watchdog) = (.seconds(30), .seconds(15))
        case .standard:
            (heartbeatInterval, roundInterval) = (.seconds(1), .seconds(1))
            (networkTimeout, storageTimeout) = (.seconds(5), .seconds(3))
            (grace, watchdog) = (.seconds(8), .seconds(4))
        case .fast:
            (heartbeatInterval, roundInterval) = (.seconds(0.5), .seconds(0.5))
            (networkTimeout, storageTimeout) = (.seconds(2), .seconds(1.5))
            (grace, watchdog, drainTime) = (.seconds(4), .seconds(2), .seconds(1))
        case .storageStallTolerance(let stall):
            // G = S + 2r with r = G/7 gives r = S/5 before the clamp.
            let interval = min(max(stall / 5, .seconds(0.5)), .seconds(2))
            (heartbeatInterval, roundInterval) = (interval, interval)
            grace = stall + interval * 2
            let half = grace.nanoseconds / 2
            watchdog = TimeSpan(nanoseconds: (half + 999_999_999) / 1_000_000_000 * 1_000_000_000)
            networkTimeout = max(interval * 4, grace * 2 / 3)
            storageTimeout = min(.seconds(10), grace - interval - interval * 3)
        case .xapi(let timeout):
            (heartbeatInterval, roundInterval) = (timeout / 30, timeout / 40)
            (networkTimeout, storageTimeout) = (heartbeatInterval * 4, roundInterval * 4)
            grace = heartbeatInterval * 7
            watchdog = .seconds((timeout.inSeconds / 12).rounded(.up))
        }
    }

    /// q: how often the fence loop feeds.
    public var feedPeriod: TimeSpan { min(watchdog / 4, .seconds(1)) }
    /// How long a fence may take to stop the guests and report the reason, before it resets the host.
    ///
    /// This uses the watchdog timeout W that was read back. The watchdog can reset the host as early as W
    /// minus one feed period after the lease ends, and the guests must be stopped by then.
    public var fenceLimit: TimeSpan { min(watchdog / 2, .seconds(1)) }
    /// What the certainly-dead time D adds for the gaps between a certifier's rounds.
    public var margin: TimeSpan { storageTimeout }
    /// D: a host is certainly dead after this time without a proof ([TIME-1]).
    public var certainlyDead: TimeSpan {
        (grace + watchdog * 2 + feedPeriod + resetDelay) * Timing.clockStretch + margin
    }
    /// The certainly-dead time D of a gated host ([GATE-4]).
    ///
    /// Without a `drainTime` it lasts until the watchdog has reset a host whose ports have not drained.
    public var gatedDead: TimeSpan {
        let reset = watchdog + feedPeriod + resetDelay + roundInterval
        return min(certainlyDead, max(grace + (drainTime ?? reset), reset) * Timing.clockStretch)
    }
    /// From a host's last sign of life until its VMs may restart; the engine and every forecast use it.
    public func certainlyDead(isGated: Bool) -> TimeSpan { isGated ? gatedDead : certainlyDead }
    /// How long one statefile I/O may take before it counts as failed.
    public var ioDeadline: TimeSpan { min(storageTimeout - roundInterval * 2, roundInterval * 2) }
    /// How soon the daemon must have done its first round after a crash.
    public var restartBudget: TimeSpan { min(watchdog - feedPeriod, storageTimeout) }

    /// How long a statefile row must stay unchanged to show that its host is not a live member ([INC-2]).
    ///
    /// A live member writes at least once per storage timeout Ts, its daemon may pause for less than the
    /// watchdog timeout W, and reading the write takes one more round. `watchdog` is the W stated in the
    /// slot, or 0 if there is none.
    public func formerIncarnationWatch(watchdog other: TimeSpan) -> TimeSpan {
        max(watchdog, other) + storageTimeout + roundInterval
    }

    /// How long another host must wait, on its own clock, until this host's last grant has expired.
    public var graceOnOtherClocks: TimeSpan { grace * Timing.clockStretch }

    /// Checks every inequality of section 3; throws the first that does not hold, with both sides.
    public func check() throws(TimingError) {
        func require(_ name: String, _ left: TimeSpan, _ right: TimeSpan, _ remedy: String)
            throws(TimingError)
        {
            if left > right { throw TimingError(inequality: name, left: left, right: right, remedy: remedy) }
        }
        let calm = "choose a larger storage-stall-tolerance or the next slower profile"
        try require("0.25 s <= I/O deadline", .seconds(0.25), ioDeadline, calm)
        try require("Ts + r + 3h <= G", storageTimeout + roundInterval + heartbeatInterval * 3, grace, calm)
        try require("2r + I/O deadline <= Ts", roundInterval * 2 + ioDeadline, storageTimeout, calm)
        try require("4h <= Tn", heartbeatInterval * 4, networkTimeout, calm)
        try require("q <= W/4", feedPeriod, watchdog / 4, "choose a watchdog timeout of at least 1 s")
        try require("1 s <= reset", .seconds(1), resetDelay, "the driver's reset delay cannot be below 1 s")
        try require(
            "G + Tn + 4r <= D",
            grace + networkTimeout + roundInterval * 4,
            certainlyDead,
            calm
        )
    }

    /// This timing with the watchdog timeout that was read back from the device.
    public func withWatchdog(readBack: TimeSpan) -> Timing {
        var timing = self
        timing.watchdog = readBack
        return timing
    }
}

/// An inequality of section 3 that does not hold: what was compared, both sides, and what to change.
public struct TimingError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The inequality, left side first: `Ts + r + 3h <= G`.
    public let inequality: String
    /// The value of the left side.
    public let left: TimeSpan
    /// The value of the right side.
    public let right: TimeSpan
    /// What the operator can change.
    public let remedy: String

    /// The error message.
    public var description: String {
        "unsafe timing: \(inequality) does not hold: \(left) is more than \(right); \(remedy); "
            + "see docs/internals/timing.md"
    }
}
