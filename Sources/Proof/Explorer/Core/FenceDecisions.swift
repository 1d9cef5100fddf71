import LivesetEngine
import NodeRuntime
import PoolModel

/// Precomputed turns of the production fence loop, for each lease and stall that a search can reach.
///
/// The loop reads the lease word, then the clock, compares, feeds, and reads the clock again. It reads
/// nothing between check and feed. A stall there can therefore be modelled by running the whole turn at the
/// time of the feed, with the clock readings of both instants.
struct FenceDecisions {
    /// What one turn did.
    struct Turn: BitwiseCopyable, Equatable {
        /// The turn fed the watchdog.
        var feeds = false
        /// The turn latched: no later turn feeds.
        var latches = false
    }

    private let turns: [Turn]
    private let longestStop: Int

    /// Computes the turns for leases up to `longestLease` ticks and stalls up to `longestStop` ticks.
    init(timing: Timing, tick: TimeSpan, longestLease: Int, longestStop: Int) {
        self.longestStop = longestStop
        turns = (0...longestLease).flatMap { left in
            (0...longestStop).map { stop in
                FenceDecisions.turn(timing, leaseLeft: tick * left, stop: tick * stop)
            }
        }
    }

    /// The turn that finds `leaseLeft` ticks of lease and then stalls for `stop` ticks.
    func turn(leaseLeft: Int, stop: Int) -> Turn { turns[leaseLeft * (longestStop + 1) + stop] }

    /// Runs one turn of the production loop; for `permitLeft` it may wait behind a sealed gate.
    static func turn(_ timing: Timing, leaseLeft: TimeSpan, stop: TimeSpan, permitLeft: TimeSpan = .zero)
        -> Turn
    {
        let waker = NoWaker()
        let link = FenceLink(fence: waker, engine: waker, guestStopper: waker)
        let checked = MonotonicInstant(nanoseconds: 1_000_000_000_000)
        let script = FenceScript(readings: [checked, checked + stop])
        var loop = FenceLoop(
            link: link,
            clock: ScriptedClock(script: script),
            watchdog: ScriptedWatchdog(script: script),
            trigger: ScriptedTrigger(script: script),
            gate: permitLeft > .zero ? script : nil,
            timing: timing
        )
        link.permitIsolation(until: checked + permitLeft)
        link.renew(until: checked + leaseLeft)
        _ = loop.turn()
        let latches: Bool
        switch link.lease {
        case .none, .until: latches = false
        case .fencing, .fire: latches = true
        }
        return Turn(feeds: script.feeds > 0, latches: latches)
    }
}

/// The inputs and recorded outputs of one scripted turn.
private final class FenceScript: GatePort {
    private let readings: [MonotonicInstant]
    private var next = 0
    var feeds = 0

    init(readings: [MonotonicInstant]) { self.readings = readings }

    var sealedAt: MonotonicInstant { readings[0] }
    func open(until end: MonotonicInstant) {}

    /// Returns the next clock reading; the last one repeats.
    func read() -> MonotonicInstant {
        let reading = readings[min(next, readings.count - 1)]
        next += 1
        return reading
    }
}

private struct ScriptedClock: HostClock {
    let script: FenceScript
    func now() -> MonotonicInstant { script.read() }
}

private struct ScriptedWatchdog: WatchdogPort {
    let script: FenceScript
    var isOpen: Bool { true }
    mutating func open(timeout: TimeSpan) -> WatchdogOutcome { .opened(readBack: timeout) }
    mutating func feed() -> Bool {
        script.feeds += 1
        return true
    }
    mutating func disarm(_ permit: consuming DisarmPermit) -> DisarmOutcome { .disarmed }
}

/// A reset that fails: the worst case, in which the unfed watchdog is all that is left.
private struct ScriptedTrigger: FirePort {
    let script: FenceScript
    mutating func fire(guestsStopped: Bool) {}
    mutating func reboot() {}
}

private final class NoWaker: LoopWaker {
    func wake() {}
}
