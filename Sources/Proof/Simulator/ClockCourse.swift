import PoolModel

/// The parameters of a host's boot clock, which restarts with each boot and has its own rate.
struct ClockCourse: BitwiseCopyable, Sendable {
    /// When the host booted, in simulated nanoseconds.
    var bootedAt: Int64 = 0
    /// What the clock showed then.
    var offset: Int64 = 0
    /// The drift, from -500 to 500; a positive value runs fast.
    var partsPerMillion: Int64 = 0
    /// How long the clock is stopped after `bootedAt`, because the host is virtual and was paused.
    var standsFor: Int64 = 0

    /// The clock's reading at the simulated `time`.
    func reading(at time: Int64) -> MonotonicInstant {
        let passed = max(0, time - bootedAt - standsFor)
        return MonotonicInstant(nanoseconds: offset + passed + passed * partsPerMillion / 1_000_000)
    }

    /// Changes the rate at `time` without a jump in the reading.
    mutating func changeRate(to rate: Int64, at time: Int64) {
        offset = reading(at: time).nanoseconds
        standsFor = max(0, bootedAt + standsFor - time)
        bootedAt = time
        partsPerMillion = rate
    }

    /// Stops the clock for `length`, starting at `time`.
    mutating func stand(for length: Int64, at time: Int64) {
        changeRate(to: partsPerMillion, at: time)
        standsFor = max(standsFor, length)
    }

    /// How long a span of this clock lasts in the world, rounded up.
    func worldLength(of span: TimeSpan) -> Int64 {
        span.nanoseconds - span.nanoseconds * partsPerMillion / (1_000_000 + partsPerMillion) + 1
    }

    /// When this clock will show `instant`, in simulated nanoseconds.
    func worldTime(of instant: MonotonicInstant) -> Int64 {
        bootedAt + standsFor + worldLength(of: TimeSpan(nanoseconds: instant.nanoseconds - offset))
    }
}

/// The boot clock of one host, as its daemon's loops read it.
final class SimulatedBootClock {
    private let time: WorldTime
    var course = ClockCourse()

    init(_ time: WorldTime) { self.time = time }

    var now: MonotonicInstant { course.reading(at: time.nanoseconds) }
}

/// The time of a world; only its `World` moves it.
final class WorldTime {
    /// Nanoseconds since the start of the world.
    var nanoseconds: Int64 = 0
}
