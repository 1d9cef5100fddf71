import DaemonConfig
import PoolModel

/// How often the daemon's threads look for work when no event wakes them.
struct IdlePace {
    var status = TimeSpan.milliseconds(200)
    var bridge = TimeSpan.milliseconds(500)
    var flight = TimeSpan.milliseconds(100)
}

extension DaemonSettings {
    /// Under XAPI there is no manager that needs a fresh status, and no cgroup to watch.
    var pace: IdlePace {
        guard xapi != nil else { return IdlePace() }
        let interval = min(timing.derived.heartbeatInterval, .seconds(2))
        return IdlePace(status: interval, bridge: interval, flight: timing.derived.fenceLimit / 2)
    }
}
