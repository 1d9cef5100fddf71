public import LivesetEngine
public import PoolModel
public import StatefileMedium

/// What one host's configuration file says, checked (docs/CONFIGURATION.md).
public struct DaemonSettings: Sendable, Equatable {
    /// The group whose members may ask daemon and manager what changes nothing (systemd/sysusers.d).
    public static let lookers = "holdfast"

    /// The file it was read from.
    public var file = ""
    /// `[host]`.
    public var host = HostSettings()
    /// `[pool]`: where the pool's keys are.
    public var keyFile = ""
    /// `[timing]`.
    public var timing = TimingSettings()
    /// `[heartbeat]`.
    public var heartbeat = HeartbeatSettings()
    /// `[statefile]`.
    public var statefile = StatefileSettings()
    /// `[fencing]`.
    public var fencing = FencingSettings()
    /// `[policy]`.
    public var policy = PolicySettings()
    /// `[paths]`.
    public var paths = PathSettings()
    /// `[flight-recorder]`.
    public var flight = FlightSettings()
    /// `[manager]`.
    public var manager = ManagerSettings()

    init() {}
}

/// Who this host is.
public struct HostSettings: Sendable, Equatable {
    /// Its name in the header's host table.
    public var name = ""
    /// Its weight in partitions and elections.
    public var weight: UInt16 = 100
    /// Where the kernel's boot id is read.
    public var bootIDFile = "/proc/sys/kernel/random/boot_id"
    /// Where the hardware's own UUID is read, which a cloned disk does not bring along.
    public var hardwareIDFile = "/sys/class/dmi/id/product_uuid"
    /// Where systemd's machine-id is read, which a cloned disk does bring along.
    public var machineIDFile = "/etc/machine-id"
}

/// The operator's choice of times and what it gives.
public struct TimingSettings: Sendable, Equatable {
    /// The choice.
    public var choice = TimingChoice.standard
    /// The choice as written, for status: `profile "fast"`.
    public var words = "profile \"default\""
    /// The derived times, with the watchdog timeout that will be asked for.
    public var derived = Timing(.standard)
}

/// How this host is heard.
public struct HeartbeatSettings: Sendable, Equatable {
    /// The UDP port to bind on every network.
    public var port: UInt16 = 7694
    /// The networks, in the order of the file.
    public var networks: [HeartbeatNetwork] = []
}

/// One network that carries heartbeats.
public struct HeartbeatNetwork: Sendable, Equatable {
    /// Its name, for messages.
    public var name = ""
    /// The own address on it.
    public var bind: NetworkEndpoint
    /// The physical ports below it, whose carrier makes netOK.
    public var interfaces: [String] = []
    /// An address that answers ICMP echo while the network is well.
    public var pingTarget: NetworkAddress?
    /// Where the other hosts are, by their names in the host table.
    public var peers: [String: NetworkEndpoint] = [:]
}

/// The shared sectors.
public struct StatefileSettings: Sendable, Equatable {
    /// Where it lies, and with what it is reached.
    public var source = StatefileSource(path: "")
    /// Where it lies, for messages.
    public var path: String { "\(source)" }
    /// What the file names, where the pool has moved since to `source`; else nil (docs/decisions/0055).
    public var movedFrom: String?
    /// The operator's word whether a path below may execute a write twice ([DEAD-1]); nil where there is
    /// none.
    public var saysThatPathRepeatsWrites: Bool?

    /// What the file names.
    public var configured: String { movedFrom ?? path }

    /// Whether a path below the device with these facts may execute a write twice ([DEAD-1]).
    ///
    /// With several portals it may: a write that one holds back is sent over another. Where the kernel says
    /// that it is multipath it may as well, unless the operator knows better.
    public func pathMayRepeatWrites(_ facts: DeviceFacts) -> Bool {
        if case .iscsi(let address) = source.address, address.portals.count > 1 { return true }
        return saysThatPathRepeatsWrites ?? facts.mayRepeatWrites
    }
}

/// How this host is stopped.
public struct FencingSettings: Sendable, Equatable {
    /// The watchdog device.
    public var watchdog = "/dev/watchdog"
    /// Whether the kernel's software watchdog may be used, which a hung kernel does not trip.
    public var allowSoftdog = false
    /// How long before its timeout the watchdog warns the kernel, which then panics; zero for never.
    public var watchdogPretimeout = TimeSpan.zero
    /// Whether the operator measured that the watchdog resets in time, whatever is known of its driver.
    public var isWatchdogTimeMeasured = false
    /// What a host that fences itself does in the end.
    public var end = FenceEnd.reset
    /// Where an immediate reset is asked of the kernel.
    public var sysrq = "/proc/sysrq-trigger"
    /// The cgroup v2 directory that holds every guest; nil when there is none.
    public var guestCgroup: String?
}

/// What to do where the protocol leaves a choice.
public struct PolicySettings: Sendable, Equatable {
    /// When this host alone has lost its storage.
    public var onStorageLoss = StorageLossPolicy.stay
    /// When a pool of two splits evenly.
    public var onEvenPartition = EvenPartitionPolicy.hold
    /// How long a storage-lost host is kept ([FAULT-4]).
    public var storageLossLimit = TimeSpan.forever
    /// [FAULT-7]: removals within an hour; 0 for no limit.
    public var removalLimit = 3
    /// [FAULT-8]: self-fences in a row; 0 for no limit.
    public var selfFenceLimit = 3
    /// Crashes of the daemon in a row after which a host fences itself; 0 for no limit.
    public var crashLimit = 3
}

/// Where the daemons keep things.
public struct PathSettings: Sendable, Equatable {
    /// What must outlive a boot.
    public var stateDirectory = "/var/lib/holdfast"
    /// The control sockets.
    public var runDirectory = "/run/holdfast"

    /// The daemon's control socket.
    public var daemonSocket: String { runDirectory + "/holdfastd.sock" }
    /// The manager's control socket.
    public var managerSocket: String { runDirectory + "/manager.sock" }
    /// Recordings of what the engine was told.
    public var flightDirectory: String { stateDirectory + "/flight" }
}

/// How much of what the engine was told is kept.
public struct FlightSettings: Sendable, Equatable {
    /// Locked memory for it; nil to record nothing.
    public var memoryBytes: Int? = 4 << 20
    /// How many recordings of each reason stay on the disk.
    public var fileLimit = 8
}

/// What the manager is told.
public struct ManagerSettings: Sendable, Equatable {
    /// Which hypervisor runs the guests.
    public enum Driver: String, Sendable, CaseIterable {
        /// Each guest is a process of this host.
        case process
        /// Each guest is a domain of libvirt.
        case libvirt
    }
    /// Which hypervisor runs the guests.
    public var driver = Driver.process
    /// libvirt's address.
    public var libvirtURI = "qemu:///system"
    /// Where libvirt keeps the emulators' pid files.
    public var libvirtRunDirectory = "/run/libvirt/qemu"
    /// Where other hosts' libvirtd reach this one's; nil for `qemu+tls://NAME/system`.
    public var migrationURI: String?
    /// The driver's own files about guests.
    public var guestDirectory = "/var/lib/holdfast/guests"
    /// This host's memory for guests; nil when the file does not say.
    public var memoryBytes: Int?
}
