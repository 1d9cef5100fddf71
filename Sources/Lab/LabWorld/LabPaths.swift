/// Where everything of a lab lies.
package struct LabPaths: Sendable {
    /// The lab's folder.
    package let root: String

    /// The paths of the lab in this folder.
    package init(root: String) {
        self.root = root
    }

    /// The plan.
    package var plan: String { root + "/lab.json" }
    /// Where the supervisor listens.
    package var control: String { root + "/lab.sock" }
    /// Everything that the lab did to its hosts, a line each.
    package var incidents: String { root + "/incidents.log" }
    /// The supervisor's own words.
    package var supervisorLog: String { root + "/supervisor.log" }
    /// Pids of the lab's processes with their start ticks, for cleaning up after a crash.
    package var processes: String { root + "/processes" }
    /// The disks behind all paths.
    package var disks: String { root + "/disks" }
    /// The statefile behind all paths.
    package var statefileBacking: String { disks + "/statefile" }
    /// The guests' disks behind all paths.
    package var guestDisks: String { disks + "/guests" }
    /// What each host's disk service wrote for guests.
    package var writeLogs: String { root + "/writes" }
    /// One host's write log.
    package func writeLog(_ host: String) -> String { writeLogs + "/\(host).log" }

    /// The file system of the statefile's real server, where there is one.
    package var serverDisk: String { disks + "/server" }
    /// The folder on it that is exported.
    package var serverFolder: String { serverDisk + "/statefile" }
    /// What the server prints.
    package var serverLog: String { root + "/server.log" }
    /// The CHAP secrets with which the hosts log in to it.
    package var chapSecrets: String { root + "/chap" }

    /// One host's folder.
    package func host(_ name: String) -> HostPaths { HostPaths(root: root + "/" + name, lab: self) }
}

/// Where everything of one host lies.
package struct HostPaths: Sendable {
    /// The host's folder.
    package let root: String
    /// The lab that it belongs to.
    package let lab: LabPaths

    /// Its boot id file, renewed by each boot.
    package var bootId: String { root + "/boot_id" }
    /// What tells this host's machine from the others, over all its boots.
    package var hardwareId: String { root + "/hardware_id" }
    /// What the launcher and PID 1 read.
    package var boot: String { root + "/boot.json" }
    /// Configuration of the daemon and the manager.
    package var configuration: String { root + "/holdfast.toml" }
    /// The pool key.
    package var key: String { root + "/pool.key" }
    /// The mount with the watchdog and sysrq.
    package var devices: String { root + "/dev" }
    /// The watchdog's file.
    package var watchdog: String { devices + "/watchdog" }
    /// The file that resets the host at once.
    package var sysrq: String { devices + "/sysrq" }
    /// The mount of the shared disk.
    package var shared: String { root + "/shared" }
    /// The statefile through this host's path.
    package var statefile: String { shared + "/statefile" }
    /// A link to the loop device over that path, where the lab has them.
    package var statefileDevice: String { root + "/statefile-device" }
    /// How its boot clock runs (`HostClock`).
    package var clock: String { root + "/clock" }
    /// Kept over boots.
    package var state: String { root + "/state" }
    /// Emptied by each boot; holds the control sockets.
    package var run: String { root + "/run" }
    /// The daemon's control socket.
    package var daemonSocket: String { run + "/holdfastd.sock" }
    /// The manager's control socket.
    package var managerSocket: String { run + "/manager.sock" }
    /// What the programs of the host print.
    package var logs: String { root + "/log" }
}
