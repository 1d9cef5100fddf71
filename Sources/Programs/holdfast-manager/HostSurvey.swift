import AdminProtocol
import AdminSocket
import DaemonConfig
import ManagerCore
import PoolModel

/// Asks this host's daemon and kernel what the other hosts and their operators want to know of this host.
struct HostSurvey {
    private let settings: DaemonSettings
    /// What the daemon said last; nil while it does not answer.
    private(set) var status: StatusReport?
    private var watchdogObstacles: [String] = []
    private var nextWatchdogLook = MonotonicInstant.distantPast

    /// How often the watchdog is looked at, which means to look through every process.
    private static let watchdogInterval = TimeSpan.seconds(10)

    init(_ settings: DaemonSettings) { self.settings = settings }

    /// What this host is like at `now`.
    mutating func look(_ daemon: AdminClient, now: MonotonicInstant) -> HostFacts {
        let status: StatusReport
        do throws(AdminClientError) { status = try daemon.call(StatusCommand()) } catch {
            self.status = nil
            return HostFacts(daemonTrouble: error.description)
        }
        self.status = status
        if !status.fencing.isArmed, now >= nextWatchdogLook {
            nextWatchdogLook = now + HostSurvey.watchdogInterval
            watchdogObstacles = settings.watchdogObstacles(of: settings.fencing.watchdog)
        }
        return HostFacts(status, watchdogObstacles: watchdogObstacles)
    }
}
