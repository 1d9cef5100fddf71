package import DaemonAPI
import Health
package import PoolModel

/// What a VM's present host answers when the VM seems to be migrating to this host.
package enum SourceVerdict: Hashable, Sendable {
    case pending
    /// The host migrates the VM, or does not run it.
    case mayBeSource
    /// The host runs the VM and sends nothing, so what arrives is a second copy.
    case keepsRunning
    case unreachable
}

/// What a host finds behind the paths of a definition.
package enum DiskVerdict: Hashable, Sendable {
    /// Ask again; if the caller cannot wait any longer, this is why it refuses.
    case pending(String)
    /// The definition is of a VM of the pool, but names a disk that is not the VM's current disk.
    case refused(String)
    /// By UUID: the file or device that another VM shares with this definition, if either writes it.
    ///
    /// Network disks are left out; their names in `GuestNeeds.disks` identify them. `local` is as in
    /// `Inspection.localDisks`.
    case checked(shared: [String: String], local: [String: DiskHomes.File])
}

/// The definition of a guest as it runs.
package struct LiveDefinition: Hashable, Sendable {
    package var text: String
    package var needs: GuestNeeds?
    /// Why no definition can be trusted after a crash at this moment.
    package var holds: [Hold] = []
    /// The disks that the hypervisor says the guest writes, as in `GuestNeeds.disks`; nil unless it runs.
    package var openDisks: Set<String>?
    /// The disks that the guest's emulator really writes; nil unless this host has seen the emulator's open
    /// files.
    package var emulatorDisks: Set<String>?
    /// The guest has a disk whose changes the hypervisor does not store, such as one that was only plugged
    /// in.
    package var hasUnstoredDisks = false
    /// The guest may have migrated away, without the pool's order.
    package var hasLeft = false

    package init(text: String, needs: GuestNeeds?) {
        self.text = text
        self.needs = needs
    }
}

/// A guest on another host.
package struct PeerGuest: Sendable {
    /// Where the hypervisor of the guest's host answers.
    package var address: String
    package var uuid: String
    /// When the last report of the guest's host was read.
    package var reportedAt: MonotonicInstant
    /// When the guest still ran for certain; a report lists a guest for some seconds after its end.
    package var lastRunningAt: MonotonicInstant { reportedAt - .seconds(15) }

    package init(address: String, uuid: String, reportedAt: MonotonicInstant) {
        self.address = address
        self.uuid = uuid
        self.reportedAt = reportedAt
    }
}

/// A VM that this host may have to start.
package struct TrackedVM: Hashable, Sendable {
    package var uuid: String
    package var definition: String
    /// Whether the VM should run; if so it is checked again and again, otherwise only once.
    package var isDesiredOn: Bool
    package var firmware: FirmwarePlan
    package var name = ""
    /// The `ContentHash` of `definition`.
    package var definitionHash = ""
    /// The files of the VM's last run, and whether that was on this host.
    package var homes: DiskHomes?
    package var isHome = false
    /// The disks that the VM has left; nil if there are none.
    package var trail: DiskTrail?
    /// As in `DiskHistory`.
    package var runningSince: Int64?
    /// The VM's run on this host, without the files; nil if it has none.
    package var ownRun: DiskHomes?
    /// As in `GuestSpec`.
    package var deviceMap: [String: String] = [:]
    /// The VM's disks appear on a host only at its start there.
    package var hookProvidesDisks = false
    /// As in `GuestNeeds`.
    package var storages: [String] = []
    /// The names of the written devices that only the host of the last run may open.
    package var localDevices: [String] = []
    /// How many migrations of the VM's present run have failed.
    package var failedMigrations = 0

    package init(uuid: String, definition: String, isDesiredOn: Bool, firmware: FirmwarePlan) {
        self.uuid = uuid
        self.definition = definition
        self.isDesiredOn = isDesiredOn
        self.firmware = firmware
    }
}

/// Which UEFI variables and TPM state a VM needs, and where the pool keeps copies.
package struct FirmwarePlan: Hashable, Sendable {
    /// The newest known serial of each file.
    ///
    /// A copy with a lower serial is stale.
    package var serials: [String: Int] = [:]
    /// The pool's `guest-state-directory`.
    package var directory: String?

    package init() {}
}

/// Long work of the hypervisor on a running guest.
package enum GuestJob: String, Codable, Sendable, CustomStringConvertible {
    case backup, dump, save, snapshot
    /// One copy of a mirrored disk catches up with the other.
    case resync

    package var description: String {
        self == .dump ? "a memory dump" : self == .resync ? "the resync of its mirror" : "a \(rawValue) job"
    }
}

/// How a host's libvirt runs emulators.
package struct EmulatorSetup: Codable, Hashable, Sendable {
    package var user: UInt32
    package var group: UInt32
    /// libvirt gives each image to that user when a guest starts or arrives (`dynamic_ownership`).
    package var changesOwners: Bool
    /// The security driver that confines guests, such as `apparmor`; nil if there is none.
    package var securityDriver: String?

    package init(user: UInt32, group: UInt32, changesOwners: Bool, securityDriver: String?) {
        (self.user, self.group) = (user, group)
        (self.changesOwners, self.securityDriver) = (changesOwners, securityDriver)
    }
}

/// What a host's driver has found out about the pool's VMs.
///
/// The driver assembles it in each turn of the manager's loop, from what its background threads found last.
/// It travels in the host's `ManagerReport`, and `HostFitness` compares those of all hosts.
///
/// It has facts about the host and the VMs' disks. The results of the standby checks, which expire, are in
/// `StandbyReport`. A missing entry means that nothing was found, and not that a check has passed. Empty
/// collections are nil, to keep the report small.
package struct Inspection: Codable, Hashable, Sendable {
    /// By firmware file: the serial of the newest copy that this host reaches.
    package var firmware: [String: Int] = [:]
    /// By UUID: the files that the VMs on this host write.
    package var homes: [String: DiskHomes]?
    package var unmanaged: [UnmanagedGuest]?
    /// The local files and named block devices of this host's domains, by their names in `GuestNeeds.disks`.
    package var localDisks: [String: DiskHomes.File]?
    /// By the UUID of a domain outside the pool, also one that is off: the files whose header it can write.
    package var rawFiles: [String: [String]]?
    /// The UUIDs of the VMs whose memory the hypervisor has saved, to resume them later.
    package var saved: [String]?
    package var proofs: TestFailoverTimes?
    /// Nil from a manager that knows no test failovers.
    package var versions: HypervisorVersions?
    /// Nil until libvirt has answered.
    package var emulator: EmulatorSetup?
    /// By UUID: whether a guest of this host that has several cores runs with the CPU flag `ht`.
    package var htFlags: [String: Bool]?
    /// The UUIDs of this host's guests that have virtio devices with oversized queues, sorted.
    package var oversizedVirtqueues: [String]?
    /// The daemon to look at while libvirt does not answer; nil while it does.
    package var failedDaemon: LibvirtDaemon?
    /// By UUID: the media without which this host would start the VM.
    package var unreadableMedia: [String: String]?
    /// By UUID: the media without which a guest of this host runs.
    package var missingMedia: [String: String]?
    /// By UUID: why a guest of this host cannot migrate for the time being.
    package var unmovable: [String: MigrationObstacle]?
    /// The processors that the hypervisor has chosen for this host's guests, each with their UUIDs.
    package var processors: [String: [String]]?
    /// By UUID: why a guest of another host cannot migrate here, although it could start here.
    package var unreceivable: [String: HostObstacle]?
    /// By UUID: an image that somebody is writing, although its VM waits for a start.
    package var changingImages: [String: String]?
    /// By UUID: the job that must end before a guest of this host can migrate.
    package var jobs: [String: GuestJob]?
    /// The `GuestNeeds.networks` that had a cable on this host and have lost it, sorted.
    package var deadUplinks: [String]?
    /// The `GuestNeeds.networks` that end at this host, sorted.
    package var localNetworks: [String]?
    /// By the names in `GuestNeeds.amounts`: how much this host has for the pool's VMs, running or not.
    package var capacities: [String: Int]?
    /// By their names in `GuestNeeds.secrets`: a `KeyedDigest` of each value; empty if it is private.
    package var secrets: [String: String]?
    /// By UUID: known weaknesses of the storage below the VM's disks, and faults of its tap devices.
    package var conditions: [String: [Condition]]?
    /// This host's IP address as Ceph sees it; nil until it has checked an RBD disk.
    package var cephIP: String?

    package init() {}
}
