/// The hosts and VMs of a pool, as the planner sees them.
///
/// Memory is in bytes. By default a host is enabled and live, and a VM is agile and unprotected. Unknown
/// fields are ignored.
package struct SavedPool: Codable, Equatable, Sendable {
    package struct Host: Equatable, Sendable {
        /// The host's name, unique among the hosts.
        package var id: String
        /// The host's total memory.
        package var memoryTotalBytes: Int
        /// The memory that the hypervisor and the host's own system take.
        package var memoryOverheadBytes: Int
        /// The host may be given VMs.
        package var enabled: Bool
        /// The host is in the liveset.
        package var live: Bool
        /// How many CPUs the host has; nil: not known, and never a reason.
        package var cpuCount: Int?
        /// The CPU models that VMs can have there; nil: not known, and never a reason.
        package var cpuModels: [String]?
        /// The storages that the host reaches; nil: all.
        package var storages: [String]?
        /// The networks that the host is on; nil: all.
        package var networks: [String]?
        /// The group of hosts that can fail together with this host.
        package var rack: String?
        /// The protected VMs that stay down with the host wherever they run, because it serves their storage.
        package var dependants: [String]?

        package init(
            id: String,
            memoryTotalBytes: Int,
            memoryOverheadBytes: Int,
            enabled: Bool,
            live: Bool,
            cpuCount: Int? = nil,
            cpuModels: [String]? = nil,
            storages: [String]? = nil,
            networks: [String]? = nil
        ) {
            self.id = id
            self.memoryTotalBytes = memoryTotalBytes
            self.memoryOverheadBytes = memoryOverheadBytes
            self.enabled = enabled
            self.live = live
            self.cpuCount = cpuCount
            self.cpuModels = cpuModels
            self.storages = storages
            self.networks = networks
        }
    }

    package struct VM: Equatable, Sendable {
        /// The VM's name, unique among the VMs.
        package var id: String
        /// The VM's memory, at most (static maximum).
        package var memoryBytes: Int
        /// The host memory that the VM needs on top of that.
        package var overheadBytes: Int
        /// The host that the VM runs on.
        package var residentOn: String?
        package var haRestartPriority: RestartPriority
        package var haAlwaysRun: Bool
        /// The VM can run on any host; else it is bound to the one that it is on.
        package var agile: Bool
        /// Why the VM is bound.
        package var agileObstacle: String?
        /// By host: any other reason why it cannot start there.
        package var obstacles: [String: String]?
        /// Which VMs are started first.
        package var order: Int
        /// How many seconds the next restart group waits after this VM runs.
        package var startDelay: Int
        package var powerState: PowerState
        /// The hosts on which one of the VM's networks has lost its cable.
        package var avoided: [String]?
        /// The hosts to which the VM cannot migrate now, although it could start there.
        package var unreceiving: [String]?
        /// Why the VM cannot migrate at all now.
        package var migrationObstacle: String?
        /// How many CPUs the VM needs.
        package var cpuCount: Int?
        /// The CPU model that the VM needs.
        package var cpuModel: String?
        /// The storages that the VM's disks are on.
        package var storages: [String]
        package var networks: [String]

        /// The memory that the VM takes where it runs.
        package var sizeBytes: Int { memoryBytes + overheadBytes }
        /// Whether the VM takes memory on its host.
        package var isResident: Bool {
            residentOn != nil && powerState != .halted && powerState != .suspended
        }
        /// Whether the VM is to survive the loss of its host.
        package var isProtected: Bool { haRestartPriority == .restart && haAlwaysRun }

        package init(
            id: String,
            memoryBytes: Int,
            overheadBytes: Int,
            residentOn: String? = nil,
            haRestartPriority: RestartPriority,
            haAlwaysRun: Bool,
            agile: Bool,
            agileObstacle: String? = nil,
            order: Int,
            startDelay: Int,
            powerState: PowerState,

            cpuCount: Int? = nil,
            cpuModel: String? = nil,
            storages: [String],
            networks: [String]
        ) {
            self.id = id
            self.memoryBytes = memoryBytes
            self.overheadBytes = overheadBytes
            self.residentOn = residentOn
            self.haRestartPriority = haRestartPriority
            self.haAlwaysRun = haAlwaysRun
            self.agile = agile
            self.agileObstacle = agileObstacle
            self.order = order
            self.startDelay = startDelay
            self.powerState = powerState

            self.cpuCount = cpuCount
            self.cpuModel = cpuModel
            self.storages = storages
            self.networks = networks
        }
    }

    /// As XAPI names them.
    package enum PowerState: String, Codable, CaseIterable, Sendable {
        case running = "Running"
        case paused = "Paused"
        case halted = "Halted"
        case suspended = "Suspended"
    }

    package var hosts: [Host]
    package var vms: [VM]
    package var rules: [PlacementRule]?

    package init(hosts: [Host], vms: [VM]) {
        self.hosts = hosts
        self.vms = vms
    }
}

extension SavedPool.Host: Codable {
    enum CodingKeys: String, CodingKey {
        case id, enabled, live, storages, networks, rack, dependants
        case memoryTotalBytes = "memory_total_bytes"
        case memoryOverheadBytes = "memory_overhead_bytes"
        case cpuCount = "cpu_count"
        case cpuModels = "cpu_models"
    }

    /// Decodes a host and fills in defaults.
    package init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        id = try fields.decode(String.self, forKey: .id)
        memoryTotalBytes = try fields.decode(Int.self, forKey: .memoryTotalBytes)
        memoryOverheadBytes = try fields.decodeIfPresent(Int.self, forKey: .memoryOverheadBytes) ?? 0
        enabled = try fields.decodeIfPresent(Bool.self, forKey: .enabled) ?? true
        live = try fields.decodeIfPresent(Bool.self, forKey: .live) ?? true
        cpuCount = try fields.decodeIfPresent(Int.self, forKey: .cpuCount)
        cpuModels = try fields.decodeIfPresent([String].self, forKey: .cpuModels)
        storages = try fields.decodeIfPresent([String].self, forKey: .storages)
        networks = try fields.decodeIfPresent([String].self, forKey: .networks)
        rack = try fields.decodeIfPresent(String.self, forKey: .rack)
        dependants = try fields.decodeIfPresent([String].self, forKey: .dependants)
    }
}

extension SavedPool.VM: Codable {
    enum CodingKeys: String, CodingKey {
        case id, agile, order, storages, networks, obstacles, avoided, unreceiving
        case migrationObstacle = "hindrance"
        case memoryBytes = "memory_bytes"
        case overheadBytes = "overhead_bytes"
        case residentOn = "resident_on"
        case haRestartPriority = "ha_restart_priority"
        case haAlwaysRun = "ha_always_run"
        case agileObstacle = "agile_obstacle"
        case startDelay = "start_delay"
        case powerState = "power_state"
        case cpuCount = "cpu_count"
        case cpuModel = "cpu_model"
    }

    /// Decodes a VM and fills in defaults.
    package init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        id = try fields.decode(String.self, forKey: .id)
        memoryBytes = try fields.decode(Int.self, forKey: .memoryBytes)
        overheadBytes = try fields.decodeIfPresent(Int.self, forKey: .overheadBytes) ?? 0
        residentOn = try fields.decodeIfPresent(String.self, forKey: .residentOn)
        haRestartPriority =
            try fields.decodeIfPresent(RestartPriority.self, forKey: .haRestartPriority) ?? .unprotected
        let isRestart = haRestartPriority == .restart
        haAlwaysRun = try fields.decodeIfPresent(Bool.self, forKey: .haAlwaysRun) ?? isRestart
        agile = try fields.decodeIfPresent(Bool.self, forKey: .agile) ?? true
        agileObstacle = try fields.decodeIfPresent(String.self, forKey: .agileObstacle)
        order = try fields.decodeIfPresent(Int.self, forKey: .order) ?? 0
        startDelay = try fields.decodeIfPresent(Int.self, forKey: .startDelay) ?? 0
        let usual: SavedPool.PowerState = residentOn == nil ? .halted : .running
        powerState = try fields.decodeIfPresent(SavedPool.PowerState.self, forKey: .powerState) ?? usual
        obstacles = try fields.decodeIfPresent([String: String].self, forKey: .obstacles)
        avoided = try fields.decodeIfPresent([String].self, forKey: .avoided)
        unreceiving = try fields.decodeIfPresent([String].self, forKey: .unreceiving)
        migrationObstacle = try fields.decodeIfPresent(String.self, forKey: .migrationObstacle)
        cpuCount = try fields.decodeIfPresent(Int.self, forKey: .cpuCount)
        cpuModel = try fields.decodeIfPresent(String.self, forKey: .cpuModel)
        storages = try fields.decodeIfPresent([String].self, forKey: .storages) ?? []
        networks = try fields.decodeIfPresent([String].self, forKey: .networks) ?? []
    }
}
