import FoundationEssentials
import LinuxPlatform
import PoolModel

extension DaemonSettings {
    /// Why this host could not be armed with the watchdog at `path`, in sentences; empty when nothing speaks
    /// against it.
    ///
    /// Opens nothing, for opening a watchdog arms it: asks the kernel's sysfs, and what is known of the
    /// driver. Looks at the open files of every process, which takes some milliseconds.
    package func watchdogObstacles(of path: String) -> [String] {
        guard FileManager.default.fileExists(atPath: path) else {
            return [
                "there is no \(path): load the driver of this host's watchdog (docs/WATCHDOGS.md lists them)"
            ]
        }
        let kernel = WatchdogSysfs(path)
        var obstacles: [String] = []
        if let objection = kernel.objection(
            to: timing.derived.watchdog,
            path: path,
            isTimeMeasured: fencing.isWatchdogTimeMeasured
        ) {
            obstacles.append(objection.description)
        }
        if WatchdogDriver.of(kernel.identity ?? "") == .softdog, !fencing.allowSoftdog {
            obstacles.append("\(path) is the software watchdog, and fencing.allow-softdog is not set")
        }
        for holder in WatchdogHolder.all(of: path) where holder.name != "holdfastd" {
            obstacles.append("\(path) is held by \(holder)")
        }
        return obstacles
    }
}
