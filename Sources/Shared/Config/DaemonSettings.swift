package import LivesetEngine
package import PoolChange
package import PoolModel
package import Statefile

/// One host's validated configuration; see holdfast.toml(5).
///
/// The daemon, the manager and the command line each read it from the host's own file and its copy of the
/// `PoolConfiguration`, or from XAPI's `xhad.conf`. Reading gives either complete settings, or a
/// `ConfigError` with every mistake.
///
/// It is a value, so threads share it freely. A new pool configuration gives new settings through `with`, and
/// `needsRestart` says whether a running daemon can use them.
package struct DaemonSettings: Sendable, Equatable {
    /// The group with read-only access to the daemon and the manager (systemd/sysusers.d).
    package static let lookers = "holdfast"

    /// The file the settings were read from.
    package var file = ""
    package var host = HostSettings()
    /// `[pool]`: where this host's own key is; under XAPI, the pool's key.
    package var keyFile = ""
    /// The pool configuration that these settings include; nil under XAPI, or before it was fetched.
    package var pool: PoolConfiguration?
    /// The text of the file, to combine it with another pool configuration.
    var ownText = ""
    package var timing = TimingSettings()
    package var heartbeat = HeartbeatSettings()
    package var statefile = StatefileSettings()
    package var fencing = FencingSettings()
    package var policy = PolicySettings()
    package var paths = PathSettings()
    /// `[flight-recorder]`.
    package var flight = FlightSettings()
    package var manager = ManagerSettings()
    package var metrics = MetricsSettings()
    /// Set when the file is XAPI's `xhad.conf`.
    package var xapi: XAPISettings?

    init() {}
}

package struct HostSettings: Sendable, Equatable {
    /// The host's name in the header's host table.
    package var name = ""
    /// The host's weight in partitions and elections.
    package var weight: UInt16 = 100
    /// Where the kernel's boot id is read.
    package var bootIDFile = "/proc/sys/kernel/random/boot_id"
    /// The file with the hardware UUID, which is not copied when a disk is cloned.
    package var hardwareIDFile = "/sys/class/dmi/id/product_uuid"
    /// The file with systemd's machine-id, which is copied when a disk is cloned.
    package var machineIDFile = "/etc/machine-id"
}

/// The operator's timing choice and the times derived from it.
package struct TimingSettings: Sendable, Equatable {
    package var choice = TimingChoice.standard
    /// The choice as written, for status: `profile "fast"`.
    package var words = "profile \"default\""
    /// The derived times, with the watchdog timeout that will be asked for.
    package var derived = Timing(.standard)
    /// Tm: how long a majority keeps running without storage while other hosts are silent; 0 for off.
    package var majorityLease = Timing.standardMajorityLease
}

/// How this host sends and receives heartbeats.
package struct HeartbeatSettings: Sendable, Equatable {
    /// The UDP port to bind on every network.
    package var port: UInt16 = 694
    /// The networks, in the order of the file.
    package var networks: [HeartbeatNetwork] = []
}

/// One network that carries heartbeats.
package struct HeartbeatNetwork: Sendable, Equatable {
    /// The network's name, for messages.
    package var name = ""
    /// This host's address on the network.
    package var bind: AddressAndPort
    /// The physical ports below the network that the operator has named; their carrier determines netOK.
    package var interfaces: [String] = []
    /// No ports are named, so the ports that are currently below the address count.
    package var findsPorts = false
    /// An address that answers ICMP echo while the network works.
    package var pingTarget: NetworkAddress?
    /// Where the other hosts are, by their names in the host table.
    package var peers: [String: AddressAndPort] = [:]
    /// This host's name, if the network is from a pool configuration.
    var owner: String?

    /// The keys that set the network's parts, for messages; `index` is its position.
    package func keys(_ index: Int) -> (bind: String, interfaces: String, peers: String) {
        guard let owner else {
            let table = "heartbeat.network[\(index + 1)]"
            return (table + ".bind", table + ".interfaces", table + ".peers")
        }
        let addresses = "heartbeat.network.\(name).addresses"
        return ("\(addresses).\(owner)", "heartbeat.interfaces.\(name)", addresses)
    }
}

package struct StatefileSettings: Sendable, Equatable {
    /// The location and the transport settings.
    package var source = StatefileSource(path: "")
    /// The location, for messages.
    package var path: String { "\(source)" }
    /// The configured location if the pool has since moved to `source`; else nil (decision 0180).
    package var movedFrom: String?
    /// The configured `path-may-repeat-writes` ([DEAD-1]); nil if it is not set.
    package var saysThatPathRepeatsWrites: Bool?

    /// The location in the configuration file.
    package var configured: String { movedFrom ?? path }

    /// Whether a path below the device with these facts may execute a write twice ([DEAD-1]).
    ///
    /// This is always true with several portals, because a write that one portal delays is sent again over
    /// another. It is also true for multipath and NBD, unless the configuration overrides that.
    package func pathMayRepeatWrites(_ facts: DeviceFacts) -> Bool {
        if case .iscsi(let address) = source.address, address.portals.count > 1 { return true }
        return saysThatPathRepeatsWrites ?? facts.mayRepeatWrites
    }
}

/// How this host is stopped.
package struct FencingSettings: Sendable, Equatable {
    package var watchdog = "/dev/watchdog"
    /// Whether the kernel's software watchdog may be used, which a hung kernel does not trip.
    package var allowSoftdog = false
    /// How long before its timeout the watchdog warns the kernel, which then panics; zero for never.
    package var watchdogPretimeout = TimeSpan.zero
    /// Whether the operator measured that the watchdog resets in time; this overrides the driver list.
    package var isWatchdogTimeMeasured = false
    /// The last step of a self-fence.
    package var end = FenceEnd.reset
    /// The file that triggers an immediate reset.
    package var sysrq = "/proc/sysrq-trigger"
    /// Whether the host uses the gate where it can ([GATE-1]).
    package var usesGate = true
    /// The cgroup v2 directory that holds every guest; nil when there is none.
    package var guestCgroup: String?
    /// The fence agents of all hosts.
    package var agents: [FenceAgent] = []
    /// How often each host checks the agents of the others.
    package var agentCheckInterval = TimeSpan.seconds(3600)
}

/// What to do where the protocol leaves a choice.
package struct PolicySettings: Sendable, Equatable {
    /// When this host alone has lost its storage.
    package var onStorageLoss = StorageLossPolicy.stay
    /// When a pool of two splits evenly.
    package var onEvenPartition = EvenPartitionPolicy.hold
    /// How long a storage-lost host is kept ([FAULT-4]).
    package var storageLossLimit = TimeSpan.forever
    /// How long a host may lack its heartbeats, or one host of two its storage ([FAULT-2], [FAULT-4]).
    package var channelLimit = Timing.standardChannelLimit
    /// How long a host may wait behind its closed gate ([GATE-2]).
    package var isolationLimit = Timing.standardIsolationLimit
    /// [FAULT-7]: removals within an hour; 0 for no limit.
    package var removalLimit = 3
    /// [FAULT-8]: self-fences in a row; 0 for no limit.
    package var selfFenceLimit = 3
    /// Crashes of the daemon in a row after which a host fences itself; 0 for no limit.
    package var crashLimit = 3
}

/// The directories of the daemon and the manager.
package struct PathSettings: Sendable, Equatable {
    /// State that must survive a reboot.
    package var stateDirectory = "/var/lib/holdfast"
    /// The control sockets.
    package var runDirectory = "/run/holdfast"

    /// The daemon's control socket.
    package var daemonSocket: String { runDirectory + "/holdfastd.sock" }
    /// The manager's control socket.
    package var managerSocket: String { runDirectory + "/manager.sock" }
    /// The file in the run directory that says when this host last left its pool for a shutdown.
    ///
    /// `systemctl soft-reboot` keeps both the kernel's boot id and this file, so the two name a boot.
    package static let shutdownFileName = "last-shutdown"
    /// Recordings of the engine's inputs.
    package var flightDirectory: String { stateDirectory + "/flight" }
    /// The driver's own files about guests.
    package var guestDirectory: String { stateDirectory + "/guests" }
}

/// The limits of the flight recorder.
package struct FlightSettings: Sendable, Equatable {
    /// How much locked memory the recorder gets.
    package enum Memory: Sendable, Equatable {
        case automatic, off
        case bytes(Int)
    }

    package var memory = Memory.automatic
    /// How many recordings of each reason stay on the disk.
    package var fileLimit = 8

    /// The size of the recorder in a pool with room for `rowCount` hosts; nil to record nothing.
    package func byteCount(forRows rowCount: Int) -> Int? {
        switch memory {
        case .automatic: rowCount <= 16 ? 1 << 20 : 4 << 20
        case .off: nil
        case .bytes(let count): count
        }
    }
}

/// The settings of `holdfast-manager`.
package struct ManagerSettings: Sendable, Equatable {
    package var libvirtURI = "qemu:///system"
    /// Where libvirt keeps the emulators' pid files.
    package var libvirtRunDirectory = "/run/libvirt/qemu"
    /// Where other hosts' libvirtd reach this one's: a URI or `ssh`; nil for `qemu+tls://NAME/system`.
    package var migrationURI: String?
    /// Whether the manager exchanges SSH keys with the other hosts, and derives the URI.
    package var migratesOverSSH: Bool { migrationURI == "ssh" }
    /// This host's memory for guests; nil when the file does not say.
    package var memoryBytes: Int?
}
