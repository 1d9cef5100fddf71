import PoolModel

/// How one host's boot clock runs: it starts anew with each boot and has its own rate.
struct ClockCourse: BitwiseCopyable, Sendable {
    /// When the host booted, in nanoseconds of the world.
    var bootedAt: Int64 = 0
    /// What the clock showed then.
    var offset: Int64 = 0
    /// By how many millionths it runs fast, between -500 and 500.
    var partsPerMillion: Int64 = 0
    /// How long it stands still from `bootedAt` on: the host is virtual, and was paused.
    var standsFor: Int64 = 0

    /// What the clock shows at `time` of the world.
    func reading(at time: Int64) -> MonotonicInstant {
        let passed = max(0, time - bootedAt - standsFor)
        return MonotonicInstant(nanoseconds: offset + passed + passed * partsPerMillion / 1_000_000)
    }

    /// Goes on from what it shows at `time`, at another rate.
    mutating func changeRate(to rate: Int64, at time: Int64) {
        offset = reading(at: time).nanoseconds
        standsFor = max(0, bootedAt + standsFor - time)
        bootedAt = time
        partsPerMillion = rate
    }

    /// Stands still for so long from `time` on.
    mutating func stand(for length: Int64, at time: Int64) {
        changeRate(to: partsPerMillion, at: time)
        standsFor = max(standsFor, length)
    }

    /// How long a span of this clock lasts in the world, rounded up.
    func worldLength(of span: TimeSpan) -> Int64 {
        span.nanoseconds - span.nanoseconds * partsPerMillion / (1_000_000 + partsPerMillion) + 1
    }

    /// When this clock will show `instant`, in nanoseconds of the world.
    func worldTime(of instant: MonotonicInstant) -> Int64 {
        bootedAt + standsFor + worldLength(of: TimeSpan(nanoseconds: instant.nanoseconds - offset))
    }
}

/// The boot clock of one host, as its daemon's loops read it.
final class BootClock {
    private let time: WorldTime
    /// How it runs.
    var course = ClockCourse()

    init(_ time: WorldTime) { self.time = time }

    /// What it shows.
    var now: MonotonicInstant { course.reading(at: time.nanoseconds) }
}

/// The time of a world; only its `World` moves it.
final class WorldTime {
    /// Nanoseconds since the start of the world.
    var nanoseconds: Int64 = 0
}
