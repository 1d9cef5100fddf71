import Config
import Control
import DaemonAPI
import ManagerAPI
import ManagerCore
import PoolModel
import StorageAccess

/// Collects this host's facts from its daemon and kernel.
struct HostSurvey {
    private let settings: DaemonSettings
    /// What the daemon last said; nil while it does not answer.
    private(set) var status: StatusReport?
    private var watchdogObstacles: [String] = []
    private var nextWatchdogLook = MonotonicInstant.distantPast
    private var nfsMounts: [NFSMount]?
    private var nextMountLook = MonotonicInstant.distantPast

    /// How often the watchdog is checked; each check scans every process.
    private static let watchdogInterval = TimeSpan.seconds(10)
    /// How often the mount table is read.
    private static let mountInterval = TimeSpan.seconds(10)

    init(_ settings: DaemonSettings) { self.settings = settings }

    /// This host's facts at `now`.
    mutating func look(_ daemon: AdminClient, now: MonotonicInstant) -> HostFacts {
        let status: StatusReport
        do throws(AdminClientError) { status = try daemon.call(StatusCommand()) } catch {
            self.status = nil
            // A host often dies just after its daemon. Its last report must still name its mounts.
            var facts = HostFacts(daemonError: error.description)
            facts.nfsMounts = nfsMounts
            return facts
        }
        self.status = status
        if !status.fencing.isArmed, now >= nextWatchdogLook {
            nextWatchdogLook = now + HostSurvey.watchdogInterval
            watchdogObstacles = settings.watchdogObstacles(of: settings.fencing.watchdog)
        }
        if now >= nextMountLook {
            (nfsMounts, nextMountLook) = (OwnMounts.read(), now + HostSurvey.mountInterval)
        }
        var facts = HostFacts(status, watchdogObstacles: watchdogObstacles)
        facts.nfsMounts = nfsMounts
        return facts
    }
}
