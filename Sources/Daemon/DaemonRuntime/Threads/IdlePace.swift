import Config
import PoolModel

/// How often the daemon's threads look for work when no event wakes them.
struct IdlePace {
    var status = TimeSpan.milliseconds(200)
    var bridge = TimeSpan.milliseconds(500)
    var flight = TimeSpan.milliseconds(100)
    /// How often an armed host looks whether it was disarmed, after which its statefile may be formatted.
    var format = TimeSpan.milliseconds(250)

    /// The pace for this timing; a pool with long intervals polls less often.
    ///
    /// Under XAPI there is also no manager that needs a fresh status, and no cgroup to watch.
    static func of(_ timing: Timing, isBelowXAPI: Bool) -> IdlePace {
        let heartbeat = timing.heartbeatInterval
        guard isBelowXAPI || heartbeat >= .seconds(2) else { return IdlePace() }
        let interval = min(heartbeat, .seconds(isBelowXAPI ? 2 : 1))
        return IdlePace(
            // With an older status, a punctual heartbeat would seem late.
            status: min(interval, heartbeat / 2),
            bridge: interval,
            flight: timing.fenceLimit / 2,
            format: .seconds(2)
        )
    }
}

extension DaemonSettings {
    var pace: IdlePace { .of(timing.derived, isBelowXAPI: xapi != nil) }
}
