/// A pool as a file that `holdfast plan` reads and writes: hosts and VMs with what the planner wants
/// to know.
///
/// Memory is in bytes. What is not given is the ordinary case: a host is enabled and live, a VM agile
/// and unprotected. Fields that this version does not know are passed over.
public struct SavedPool: Codable, Equatable, Sendable {
    /// One host.
    public struct Host: Equatable, Sendable {
        /// Its name, unique among the hosts.
        public var id: String
        /// The memory of the VM.
        public var memoryTotalBytes: Int
        /// What the hypervisor and the host's own system take of it.
        public var memoryOverheadBytes: Int
        /// It may be given VMs.
        public var enabled: Bool
        /// It is in the liveset.
        public var live: Bool
        /// How many CPUs it has; nil: not known, and never a reason.
        public var cpuCount: Int?
        /// The CPU models that VMs can have there; nil: not known, and never a reason.
        public var cpuModels: [String]?
        /// The storages that it reaches; nil: all.
        public var storages: [String]?
        /// The networks that it is on; nil: all.
        public var networks: [String]?
    }

    /// One VM.
    public struct VM: Equatable, Sendable {
        /// Its name, unique among the VMs.
        public var id: String
        /// Its memory, at most (static maximum).
        public var memoryBytes: Int
        /// What it takes beyond that.
        public var overheadBytes: Int
        /// The host that it runs on.
        public var residentOn: String?
        /// `restart`, `best-effort` or empty.
        public var haRestartPriority: String
        /// It ought to run.
        public var haAlwaysRun: Bool
        /// It can run on any host; else it is bound to the one that it is on.
        public var agile: Bool
        /// Why it is bound.
        public var agileObstacle: String?
        /// Which VMs are started first.
        public var order: Int
        /// How many seconds the next order waits after it runs.
        public var startDelay: Int
        /// `Running`, `Halted`, `Paused` or `Suspended`.
        public var powerState: String
        /// VMs of one group are kept apart where that is possible.
        public var antiAffinityGroup: String?
        /// The host that it is put on where that is possible.
        public var affinity: String?
        /// How many CPUs it needs.
        public var cpuCount: Int?
        /// The CPU model that it needs.
        public var cpuModel: String?
        /// The storages that its disks are on.
        public var storages: [String]
        /// The networks that it is on.
        public var networks: [String]

        /// The memory that it takes where it runs.
        public var sizeBytes: Int { memoryBytes + overheadBytes }
        /// Whether it takes memory on its host.
        public var isResident: Bool {
            residentOn != nil && powerState != "Halted" && powerState != "Suspended"
        }
        /// Whether it is to survive the loss of its host.
        public var isProtected: Bool { haRestartPriority == "restart" && haAlwaysRun }
    }

    /// The hosts.
    public var hosts: [Host]
    /// The VMs.
    public var vms: [VM]

    /// A pool with these parts.
    public init(hosts: [Host], vms: [VM]) {
        self.hosts = hosts
        self.vms = vms
    }
}

extension SavedPool.Host: Codable {
    enum CodingKeys: String, CodingKey {
        case id, enabled, live, storages, networks
        case memoryTotalBytes = "memory_total_bytes"
        case memoryOverheadBytes = "memory_overhead_bytes"
        case cpuCount = "cpu_count"
        case cpuModels = "cpu_models"
    }

    /// The host of a file.
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        id = try fields.decode(String.self, forKey: .id)
        memoryTotalBytes = try fields.whole(.memoryTotalBytes)
        memoryOverheadBytes = try fields.wholeIfPresent(.memoryOverheadBytes) ?? 0
        enabled = try fields.decodeIfPresent(Bool.self, forKey: .enabled) ?? true
        live = try fields.decodeIfPresent(Bool.self, forKey: .live) ?? true
        cpuCount = try fields.wholeIfPresent(.cpuCount)
        cpuModels = try fields.decodeIfPresent([String].self, forKey: .cpuModels)
        storages = try fields.decodeIfPresent([String].self, forKey: .storages)
        networks = try fields.decodeIfPresent([String].self, forKey: .networks)
    }
}

extension SavedPool.VM: Codable {
    enum CodingKeys: String, CodingKey {
        case id, agile, order, affinity, storages, networks
        case memoryBytes = "memory_bytes"
        case overheadBytes = "overhead_bytes"
        case residentOn = "resident_on"
        case haRestartPriority = "ha_restart_priority"
        case haAlwaysRun = "ha_always_run"
        case agileObstacle = "agile_obstacle"
        case startDelay = "start_delay"
        case powerState = "power_state"
        case antiAffinityGroup = "anti_affinity_group"
        case cpuCount = "cpu_count"
        case cpuModel = "cpu_model"
    }

    /// The VM of a file.
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        id = try fields.decode(String.self, forKey: .id)
        memoryBytes = try fields.whole(.memoryBytes)
        overheadBytes = try fields.wholeIfPresent(.overheadBytes) ?? 0
        residentOn = try fields.decodeIfPresent(String.self, forKey: .residentOn)
        haRestartPriority = try fields.decodeIfPresent(String.self, forKey: .haRestartPriority) ?? ""
        let isRestart = haRestartPriority == "restart"
        haAlwaysRun = try fields.decodeIfPresent(Bool.self, forKey: .haAlwaysRun) ?? isRestart
        agile = try fields.decodeIfPresent(Bool.self, forKey: .agile) ?? true
        agileObstacle = try fields.decodeIfPresent(String.self, forKey: .agileObstacle)
        order = try fields.wholeIfPresent(.order) ?? 0
        startDelay = try fields.wholeIfPresent(.startDelay) ?? 0
        let usual = residentOn == nil ? "Halted" : "Running"
        powerState = try fields.decodeIfPresent(String.self, forKey: .powerState) ?? usual
        antiAffinityGroup = try fields.decodeIfPresent(String.self, forKey: .antiAffinityGroup)
        affinity = try fields.decodeIfPresent(String.self, forKey: .affinity)
        cpuCount = try fields.wholeIfPresent(.cpuCount)
        cpuModel = try fields.decodeIfPresent(String.self, forKey: .cpuModel)
        storages = try fields.decodeIfPresent([String].self, forKey: .storages) ?? []
        networks = try fields.decodeIfPresent([String].self, forKey: .networks) ?? []
    }
}

extension KeyedDecodingContainer {
    /// A whole number.
    ///
    /// The decoder itself takes a file with 1.5 or 1e30 in such a place for no JSON at all, and does not say
    /// where that stands.
    fileprivate func whole(_ key: Key) throws -> Int {
        do {
            return try decode(Int.self, forKey: key)
        } catch let error as DecodingError {
            throw error
        } catch {
            guard let number = try? decode(Double.self, forKey: key) else { throw error }
            let words = "\(number) is no whole number, or too large,"
            throw DecodingError.dataCorruptedError(forKey: key, in: self, debugDescription: words)
        }
    }

    /// A whole number; nil where there is none, or null.
    fileprivate func wholeIfPresent(_ key: Key) throws -> Int? {
        try contains(key) && !decodeNil(forKey: key) ? whole(key) : nil
    }
}
