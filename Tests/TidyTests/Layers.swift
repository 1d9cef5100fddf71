/// The rules of docs/internals/architecture.md about what each target may import.
enum Layers {
    /// The directories below `Sources`, and the other directories from which each may import.
    static let reach: [String: Set<String>] = [
        "Engine": [],
        "System": ["Engine"],
        "Shared": ["Engine", "System"],
        "Daemon": ["Engine", "System", "Shared"],
        "Manager": ["Engine", "System", "Shared"],
        "CommandLine": ["Engine", "System", "Shared", "Manager"],
        "Proof": ["Engine", "System", "Shared", "Daemon", "Manager"],
        "Lab": ["Engine", "System", "Shared", "Manager"],
    ]

    /// The values, deciders and loops, which import only each other and `Synchronization`.
    static let core: Set<String> = [
        "PoolModel", "ByteFormat", "HeartbeatWire", "StatefileLayout", "FlightFormat", "LivesetEngine",
        "NodeRuntime", "DaemonAPI", "PoolChange", "ClusterStack", "Health", "DaemonRules", "ManagerAPI",
        "FailoverPlanner", "ManagerCore", "RecordStorage",
    ]

    /// The directories of `ManagerCore`, lowest first; a file names no type of a later one.
    static let managerRoles = ["Record", "Master", "Host", "Reports", "Services"]

    /// The targets that may import each C module.
    static let importers: [String: Set<String>] = [
        "CLinux": ["LinuxPlatform", "Statefile"],
        "CBPF": ["PortGate"],
        "CSocketMark": ["LinuxPlatform"],
        "CCeph": ["holdfast-ceph"],
        "CCrypto": ["MessageAuthentication"],
        "CISCSI": ["Statefile"],
        "CMount": ["Mounts"],
        "CNFS": ["Statefile"],
        "CExpat": ["Config"],
        "CTOML": ["Config"],
        "CSystemd": ["Control"],
        "CLibvirt": ["Hypervisors"],
        "CXML": ["Hypervisors"],
        "CMicroHTTP": ["ManagerRuntime"],
        "CZstd": ["ManagerRuntime"],
        "CFuse": ["LabPlatform"],
        "CLab": ["LabPlatform"],
        "CAllocationCount": ["holdfast-alloc-check"],
    ]

    /// Why `target` may not import `module`; nil when it may.
    ///
    /// `directories` has the directory of each of our targets.
    static func objection(to module: String, in target: String, directories: [String: String]) -> String? {
        guard let own = directories[target], let reach = reach[own] else {
            return "\(target) is in none of the directories of Tests/TidyTests/Layers.swift"
        }
        if let importers = importers[module] {
            return importers.contains(target) ? nil : "only \(importers.sorted()) may import it"
        }
        if core.contains(target), !core.contains(module), module != "Synchronization" {
            return "the core imports only itself and Synchronization"
        }
        guard let directory = directories[module] else { return nil }
        if module.hasPrefix("holdfast") { return "it is a program" }
        return directory == own || reach.contains(directory)
            ? nil : "\(own) does not import from \(directory)"
    }

    /// Whether a file may hold `unsafe` code: it is part of a layer over C, or of the simulator.
    static func allowsUnsafeCode(in file: SourceFile) -> Bool {
        if core.contains(file.target) {
            return ["AlignedBuffer.swift", "WordAccess.swift", "Boxed.swift"].contains(file.name)
        }
        return ["System", "Proof"].contains(file.directory) || file.target == "LabPlatform"
            || file.imports.contains { importers[$0.module] != nil }
            || file.path.contains("/Commands/Terminal/")
    }
}
