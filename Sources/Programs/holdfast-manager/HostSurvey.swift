import AdminProtocol
import AdminSocket
import DaemonConfig
import ManagerCore
import PoolModel

/// Collects this host's facts from its daemon and kernel.
struct HostSurvey {
    private let settings: DaemonSettings
    /// What the daemon last said; nil while it does not answer.
    private(set) var status: StatusReport?
    private var watchdogObstacles: [String] = []
    private var nextWatchdogLook = MonotonicInstant.distantPast

    /// How often the watchdog is checked; each check scans every process.
    private static let watchdogInterval = TimeSpan.seconds(10)

    init(_ settings: DaemonSettings) { self.settings = settings }

    /// This host's facts at `now`.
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
