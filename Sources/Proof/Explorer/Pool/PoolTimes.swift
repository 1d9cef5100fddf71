import PoolModel

/// Time in a search of whole engines: steps of two seconds, in each of which every host acts once.
///
/// The times are the shortest that `Timing.check` accepts for such a step: h = r = 2 s, Ts = 6 s, Tn = 8 s,
/// G = 14 s, W = 4 s, 1 s until the reset, and so D = 30.03 s, which is fifteen steps.
enum PoolTimes {
    /// The length of a step.
    static let step = TimeSpan.seconds(2)

    /// The times of every host.
    static let timing: Timing = {
        var timing = Timing(.fast)
        timing.heartbeatInterval = step
        timing.roundInterval = step
        timing.networkTimeout = step * 4
        timing.storageTimeout = step * 3
        timing.grace = step * 7
        timing.watchdog = step * 2
        timing.resetDelay = .seconds(1)
        return timing
    }()

    /// The timeout for *enabling*, kept short so that `horizon` is short.
    static let enableTimeout = TimeSpan.seconds(30)

    /// The path-loss limit L, a little more than the time in which a partition settles.
    static let channelLimit = TimeSpan.seconds(20)

    /// The time A for a planned restart.
    ///
    /// The long watchdog timeout exceeds the certainly-dead time D, so that a certificate that does not wait
    /// for it comes too early.
    static let restartAllowance = TimeSpan.seconds(30)

    /// Long enough for a host to form a pool around the isolated ones.
    static let isolationLimit = TimeSpan.seconds(60)

    /// The majority lease Tm.
    ///
    /// It exceeds the certainly-dead time D, so that a certificate that does not wait for it comes too early.
    static func majorityLease(hosts: Int) -> TimeSpan { hosts > 2 ? .seconds(34) : .zero }

    /// An upper bound for every age that a rule compares.
    ///
    /// The longest are D + Tm and [JOIN-4]'s 3 Tn + 4r. With Tm, a
    /// slot's age may count from G after it was seen.
    static func horizon(hosts: Int) -> TimeSpan {
        .seconds(34) + (hosts > 2 ? majorityLease(hosts: hosts) + timing.grace : .zero)
    }

    /// When step 0 begins on every host's clock: long after its boot.
    private static let origin = MonotonicInstant(nanoseconds: 1_000_000_000_000)

    /// The instant of a moment in a step.
    static func instant(step count: Int, _ moment: TimeSpan) -> MonotonicInstant {
        origin + step * count + moment
    }
}

/// The moments of a step, in their order; every host passes each of them.
enum Moment {
    /// Late writes land, faults strike.
    static let dawn = TimeSpan.zero
    /// The heartbeats of the step before arrive.
    static let post = TimeSpan.milliseconds(200)
    /// Fence loops check their leases, and engines tick.
    static let turn = TimeSpan.milliseconds(400)
    /// The storage loops write, in their `number`th round of the step.
    static func write(_ number: Int) -> TimeSpan { .milliseconds(600 + 400 * number) }
    /// The storage loops read, and their rounds end.
    static func read(_ number: Int) -> TimeSpan { .milliseconds(800 + 400 * number) }
    /// Fence loops check again, as late as possible for a lease that ends in the next step.
    static let dusk = TimeSpan.milliseconds(1800)

    /// How many rounds a host can do in a step; a ballot takes two steps.
    static let roundsAStep = 3
}
