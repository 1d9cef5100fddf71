package import LivesetEngine
package import PoolModel
package import StatefileMedium

/// What one host's configuration file says, checked (docs/CONFIGURATION.md).
package struct DaemonSettings: Sendable, Equatable {
    /// The group whose members may ask daemon and manager what changes nothing (systemd/sysusers.d).
    package static let lookers = "holdfast"

    /// The file it was read from.
    package var file = ""
    /// `[host]`.
    package var host = HostSettings()
    /// `[pool]`: where the pool's keys are.
    package var keyFile = ""
    /// `[timing]`.
    package var timing = TimingSettings()
    /// `[heartbeat]`.
    package var heartbeat = HeartbeatSettings()
    /// `[statefile]`.
    package var statefile = StatefileSettings()
    /// `[fencing]`.
    package var fencing = FencingSettings()
    /// `[policy]`.
    package var policy = PolicySettings()
    /// `[paths]`.
    package var paths = PathSettings()
    /// `[flight-recorder]`.
    package var flight = FlightSettings()
    /// `[manager]`.
    package var manager = ManagerSettings()

    init() {}
}

/// Who this host is.
package struct HostSettings: Sendable, Equatable {
    /// Its name in the header's host table.
    package var name = ""
    /// Its weight in partitions and elections.
    package var weight: UInt16 = 100
    /// Where the kernel's boot id is read.
    package var bootIDFile = "/proc/sys/kernel/random/boot_id"
    /// Where the hardware's own UUID is read, which a cloned disk does not bring along.
    package var hardwareIDFile = "/sys/class/dmi/id/product_uuid"
    /// Where systemd's machine-id is read, which a cloned disk does bring along.
    package var machineIDFile = "/etc/machine-id"
}

/// The operator's choice of times and what it gives.
package struct TimingSettings: Sendable, Equatable {
    /// The choice.
    package var choice = TimingChoice.standard
    /// The choice as written, for status: `profile "fast"`.
    package var words = "profile \"default\""
    /// The derived times, with the watchdog timeout that will be asked for.
    package var derived = Timing(.standard)
}

/// How this host is heard.
package struct HeartbeatSettings: Sendable, Equatable {
    /// The UDP port to bind on every network.
    package var port: UInt16 = 7694
    /// The networks, in the order of the file.
    package var networks: [HeartbeatNetwork] = []
}

/// One network that carries heartbeats.
package struct HeartbeatNetwork: Sendable, Equatable {
    /// Its name, for messages.
    package var name = ""
    /// The own address on it.
    package var bind: NetworkEndpoint
    /// The physical ports below it, whose carrier makes netOK.
    package var interfaces: [String] = []
    /// An address that answers ICMP echo while the network is well.
    package var pingTarget: NetworkAddress?
    /// The file says `witness` instead of `ping-target`.
    package var usesFormerKey = false
    /// Where the other hosts are, by their names in the host table.
    package var peers: [String: NetworkEndpoint] = [:]
}

/// The shared sectors.
package struct StatefileSettings: Sendable, Equatable {
    /// Where it lies, and with what it is reached.
    package var source = StatefileSource(path: "")
    /// Where it lies, for messages.
    package var path: String { "\(source)" }
    /// What the file names, where the pool has moved since to `source`; else nil (docs/decisions/0055).
    package var movedFrom: String?
    /// The operator's word whether a path below may execute a write twice ([DEAD-1]); nil where there is
    /// none.
    package var saysThatPathRepeatsWrites: Bool?

    /// What the file names.
    package var configured: String { movedFrom ?? path }

    /// Whether a path below the device with these facts may execute a write twice ([DEAD-1]).
    ///
    /// With several portals it may: a write that one holds back is sent over another. Where the kernel says
    /// that it is multipath it may as well, unless the operator knows better.
    package func pathMayRepeatWrites(_ facts: DeviceFacts) -> Bool {
        if case .iscsi(let address) = source.address, address.portals.count > 1 { return true }
        return saysThatPathRepeatsWrites ?? facts.mayRepeatWrites
    }
}

/// How this host is stopped.
package struct FencingSettings: Sendable, Equatable {
    /// The watchdog device.
    package var watchdog = "/dev/watchdog"
    /// Whether the kernel's software watchdog may be used, which a hung kernel does not trip.
    package var allowSoftdog = false
    /// How long before its timeout the watchdog warns the kernel, which then panics; zero for never.
    package var watchdogPretimeout = TimeSpan.zero
    /// Whether the operator measured that the watchdog resets in time, whatever is known of its driver.
    package var isWatchdogTimeMeasured = false
    /// What a host that fences itself does in the end.
    package var end = FenceEnd.reset
    /// Where an immediate reset is asked of the kernel.
    package var sysrq = "/proc/sysrq-trigger"
    /// The cgroup v2 directory that holds every guest; nil when there is none.
    package var guestCgroup: String?
}

/// What to do where the protocol leaves a choice.
package struct PolicySettings: Sendable, Equatable {
    /// When this host alone has lost its storage.
    package var onStorageLoss = StorageLossPolicy.stay
    /// When a pool of two splits evenly.
    package var onEvenPartition = EvenPartitionPolicy.hold
    /// How long a storage-lost host is kept ([FAULT-4]).
    package var storageLossLimit = TimeSpan.forever
    /// [FAULT-7]: removals within an hour; 0 for no limit.
    package var removalLimit = 3
    /// [FAULT-8]: self-fences in a row; 0 for no limit.
    package var selfFenceLimit = 3
    /// Crashes of the daemon in a row after which a host fences itself; 0 for no limit.
    package var crashLimit = 3
}

/// Where the daemons keep things.
package struct PathSettings: Sendable, Equatable {
    /// What must outlive a boot.
    package var stateDirectory = "/var/lib/holdfast"
    /// The control sockets.
    package var runDirectory = "/run/holdfast"

    /// The daemon's control socket.
    package var daemonSocket: String { runDirectory + "/holdfastd.sock" }
    /// The manager's control socket.
    package var managerSocket: String { runDirectory + "/manager.sock" }
    /// Recordings of what the engine was told.
    package var flightDirectory: String { stateDirectory + "/flight" }
}

/// How much of what the engine was told is kept.
package struct FlightSettings: Sendable, Equatable {
    /// Locked memory for it; nil to record nothing.
    package var memoryBytes: Int? = 4 << 20
    /// How many recordings of each reason stay on the disk.
    package var fileLimit = 8
}

/// What the manager is told.
package struct ManagerSettings: Sendable, Equatable {
    /// Which hypervisor runs the guests.
    package enum Driver: String, Sendable, CaseIterable {
        /// Each guest is a process of this host.
        case process
        /// Each guest is a domain of libvirt.
        case libvirt
    }
    /// Which hypervisor runs the guests.
    package var driver = Driver.process
    /// libvirt's address.
    package var libvirtURI = "qemu:///system"
    /// Where libvirt keeps the emulators' pid files.
    package var libvirtRunDirectory = "/run/libvirt/qemu"
    /// Where other hosts' libvirtd reach this one's; nil for `qemu+tls://NAME/system`.
    package var migrationURI: String?
    /// The driver's own files about guests.
    package var guestDirectory = "/var/lib/holdfast/guests"
    /// This host's memory for guests; nil when the file does not say.
    package var memoryBytes: Int?
}
