import Config
import PoolModel

/// How often the daemon's threads look for work when no event wakes them.
struct IdlePace {
    var status = TimeSpan.milliseconds(200)
    var bridge = TimeSpan.milliseconds(500)
    var flight = TimeSpan.milliseconds(100)
    /// How often an armed host looks whether it was disarmed, after which its statefile may be formatted.
    var format = TimeSpan.milliseconds(250)
}

extension DaemonSettings {
    /// A pool with long intervals is in no hurry.
    ///
    /// Under XAPI there is also no manager that needs a fresh status, and no cgroup to watch.
    var pace: IdlePace {
        let heartbeat = timing.derived.heartbeatInterval
        guard xapi != nil || heartbeat >= .seconds(2) else { return IdlePace() }
        let interval = min(heartbeat, .seconds(xapi == nil ? 1 : 2))
        return IdlePace(
            status: interval,
            bridge: interval,
            flight: timing.derived.fenceLimit / 2,
            format: .seconds(2)
        )
    }
}
