/// The file paths of a lab.
package struct LabPaths: Sendable {
    /// The lab's directory.
    package let root: String

    package init(root: String) {
        self.root = root
    }

    package var plan: String { root + "/lab.json" }
    /// Where the supervisor listens.
    package var control: String { root + "/lab.sock" }
    /// The log of everything that the lab did to its hosts.
    package var incidents: String { root + "/incidents.log" }
    /// The supervisor's output.
    package var supervisorLog: String { root + "/supervisor.log" }
    /// The directory of the backing files that all hosts share.
    package var disks: String { root + "/disks" }
    /// The statefile's backing file.
    package var statefileBacking: String { disks + "/statefile" }
    /// The backing files of the guests' disks.
    package var guestDisks: String { disks + "/guests" }
    /// The directory where each host's disk service logs guest writes.
    package var writeLogs: String { root + "/writes" }
    package func writeLog(_ host: String) -> String { writeLogs + "/\(host).log" }

    /// The file system of the statefile's real server, if there is one.
    package var serverDisk: String { disks + "/server" }
    /// The directory on `serverDisk` that is exported.
    package var serverDirectory: String { serverDisk + "/statefile" }
    /// What the server prints.
    package var serverLog: String { root + "/server.log" }
    /// The CHAP secrets with which the hosts log in to the server.
    package var chapSecrets: String { root + "/chap" }
    /// The keys and stores of the Ceph cluster, if there is one.
    var ceph: String { root + "/ceph" }
    var cephConfiguration: String { ceph + "/etc/ceph.conf" }

    package func host(_ name: String) -> HostPaths { HostPaths(root: root + "/" + name, lab: self) }
}

/// The file paths of one host.
package struct HostPaths: Sendable {
    /// The host's directory.
    package let root: String
    package let lab: LabPaths

    /// The host's boot id file, renewed by each boot.
    package var bootId: String { root + "/boot_id" }
    /// The hardware id, which stays the same across boots.
    package var hardwareId: String { root + "/hardware_id" }
    /// What the launcher and PID 1 read.
    package var boot: String { root + "/boot.json" }
    /// Configuration of the daemon and the manager.
    package var configuration: String { root + "/holdfast.toml" }
    /// The host's own key, which `pool create` or `pool join` makes.
    package var key: String { root + "/host.key" }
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
    /// A link to the loop device over that path, if the lab has them.
    package var statefileDevice: String { root + "/statefile-device" }
    /// How the host's boot clock runs (`SkewedClock`).
    package var clock: String { root + "/clock" }
    /// Kept across boots.
    package var state: String { root + "/state" }
    /// libvirt's directories of /etc, /var/lib and /var/log.
    var libvirt: String { root + "/libvirt" }
    /// Emptied by each boot; holds the control sockets.
    package var run: String { root + "/run" }
    /// What the programs of the host print.
    package var logs: String { root + "/log" }
}
