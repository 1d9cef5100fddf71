import LinuxPlatform
import PoolModel

extension DaemonSettings {
    /// The reasons why this host cannot be armed with the watchdog at `path`; empty if it can.
    ///
    /// It does not open the device, because that would arm it. It uses sysfs and the list of known drivers.
    /// It also scans the open files of every process, which takes a few milliseconds.
    package func watchdogObstacles(of path: String) -> [String] {
        guard SmallFile.exists(path) else {
            return [
                "there is no \(path): load the driver of this host's watchdog (docs/how-to/watchdogs.md lists them)"
            ]
        }
        let kernel = WatchdogSysfs(path)
        var obstacles: [String] = []
        if let obstacle = kernel.obstacle(
            to: timing.derived.watchdog,
            path: path,
            isTimeMeasured: fencing.isWatchdogTimeMeasured
        ) {
            obstacles.append(obstacle.description)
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
