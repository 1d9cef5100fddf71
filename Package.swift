// swift-tools-version: 6.2
// docs/internals/architecture.md explains the directories and layers. TidyTests checks the import rules.
import PackageDescription

/// Deliberate breakages of the protocol, which the simulator can switch on; scripts/quick.sh asks for them.
let mutants: [SwiftSetting] =
    Context.environment["HOLDFAST_MUTANTS"] == nil ? [] : [.define("HOLDFAST_MUTANTS")]

/// Warnings are errors in CI only, so that a newer compiler or library does not stop a user's build.
let warnings: [SwiftSetting] =
    Context.environment["HOLDFAST_CI"] == nil ? [] : [.treatAllWarnings(as: .error)]

/// Compiler settings every Swift target is built with.
let strict: [SwiftSetting] =
    mutants + warnings + [
        .swiftLanguageMode(.v6), .strictMemorySafety(),
        .enableUpcomingFeature("ExistentialAny"), .enableUpcomingFeature("InternalImportsByDefault"),
        .enableUpcomingFeature("MemberImportVisibility"),
        .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
        .enableUpcomingFeature("InferIsolatedConformances"), .enableUpcomingFeature("ImmutableWeakCaptures"),
    ]

/// Which part of the package is built; the scripts name it in HOLDFAST_SCOPE.
///
/// SwiftPM builds either one product or all that a package has, so the end of this file removes the rest.
enum Scope: String {
    case shipped, demo, test, fuzz, all
}

let scope = Context.environment["HOLDFAST_SCOPE"].flatMap(Scope.init) ?? .all

/// The code of an engine turn.
let engine: Set = [
    "PoolModel", "ByteFormat", "HeartbeatWire", "StatefileLayout", "LivesetEngine", "FlightFormat",
    "NodeRuntime",
]

/// Targets that scripts/quick.sh optimises as well; simulations and searches are too slow otherwise.
let alwaysOptimised = engine.union(
    ["FailoverPlanner", "RuntimeFakes", "Simulator", "ClusterStack", "TidyTests", "RecordStorage"]
        + ["DRBDModel"] + (scope == .test ? [] : ["Explorer"])
)

/// The rest of what the real-time threads run. It must not allocate, so it is optimised for speed.
let realTime: Set = [
    "LinuxPlatform", "MessageAuthentication", "Statefile", "DaemonRuntime", "holdfast-alloc-check",
]

func name(_ path: String) -> String { String(path.split(separator: "/").last ?? "") }

/// docs/internals/decisions/0270-the-build.md has the measurements behind these options.
func settings(_ path: String) -> [SwiftSetting] {
    // Otherwise each file gets its own copy of the routines that the compiler generates.
    var options = ["-Xfrontend", "-enable-single-module-llvm-emission"]
    if alwaysOptimised.contains(name(path)) {
        // The loops and codecs are generic. They take half the time when they are specialised across modules.
        // The frontend's own option wins over the -Onone of the quick build.
        options += ["-cross-module-optimization", "-Xfrontend", "-O"]
    } else if realTime.contains(name(path)) {
        options.append("-cross-module-optimization")
    } else {
        // The commands mostly wait and print.
        options.append(name(path) == "Commands" ? "-Onone" : "-Osize")
    }
    // These checks cost a sixth of a swarm's time.
    if name(path) == "Simulator" { options.append("-enforce-exclusivity=unchecked") }
    return strict + [.unsafeFlags(options, .when(configuration: .release))]
}

func library(_ path: String, _ needs: [Target.Dependency]) -> Target {
    .target(name: name(path), dependencies: needs, path: "Sources/" + path, swiftSettings: settings(path))
}

func program(_ path: String, _ needs: [Target.Dependency]) -> Target {
    .executableTarget(
        name: name(path),
        dependencies: needs,
        path: "Sources/" + path,
        swiftSettings: settings(path)
    )
}

func tests(_ directory: String, _ needs: [Target.Dependency]) -> Target {
    .testTarget(
        name: directory + "Tests",
        dependencies: needs,
        path: "Tests/" + directory,
        swiftSettings: settings(directory + "Tests")
    )
}

func excluding(_ file: String, from target: Target) -> Target {
    target.exclude = [file]
    return target
}

func cLibrary(_ path: String, _ needs: [Target.Dependency] = []) -> Target {
    .target(name: name(path), dependencies: needs, path: "Sources/" + path)
}

func linked(_ target: Target, with options: [String]) -> Target {
    target.linkerSettings = [.unsafeFlags(options)]
    return target
}

func embedding(_ file: String, in target: Target) -> Target {
    target.resources = [.embedInCode(file)]
    return target
}

func compiling(_ file: String, in target: Target) -> Target {
    (target.exclude, target.plugins) = ([file], [.plugin(name: "CompileGate")])
    return target
}

func system(_ path: String, pkgConfig: String, apt: String) -> Target {
    .systemLibrary(name: name(path), path: "Sources/" + path, pkgConfig: pkgConfig, providers: [.apt([apt])])
}

let argumentParser: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")

let package = Package(
    name: "holdfast",
    products: [
        // Preloaded into the programs of a lab host, so that its clock can run too fast or too slow.
        .library(name: "holdfast-lab-clock", type: .dynamic, targets: ["CLabClock"])
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
    ],
    targets: [
        library("Engine/ByteFormat", []),
        library("Engine/FlightFormat", ["ByteFormat", "LivesetEngine", "PoolModel"]),
        library("Engine/HeartbeatWire", ["ByteFormat", "PoolModel"]),
        library("Engine/LivesetEngine", ["PoolModel"]),
        library(
            "Engine/NodeRuntime",
            ["ByteFormat", "FlightFormat", "HeartbeatWire", "LivesetEngine", "PoolModel", "StatefileLayout"]
        ),
        library("Engine/PoolModel", []),
        library("Engine/StatefileLayout", ["ByteFormat", "PoolModel"]),

        // Ceph's packages have no file for pkg-config.
        linked(cLibrary("System/CBPF"), with: ["-lbpf", "-lmnl"]),
        .systemLibrary(name: "CCeph", path: "Sources/System/CCeph"),
        library("System/CephAccess", ["LinuxPlatform", "PoolModel"]),
        program("System/holdfast-ceph", ["CCeph", "CephAccess", "LinuxPlatform", "PoolModel"]),
        system("System/CCrypto", pkgConfig: "libcrypto", apt: "libssl-dev"),
        system("System/CISCSI", pkgConfig: "libiscsi", apt: "libiscsi-dev"),
        cLibrary("System/CLinux"),
        system("System/CMount", pkgConfig: "mount", apt: "libmount-dev"),
        system("System/CNFS", pkgConfig: "libnfs", apt: "libnfs-dev"),
        cLibrary("System/CSocketMark"),
        library(
            "System/LinuxPlatform",
            ["ByteFormat", "CLinux", "CSocketMark", "LivesetEngine", "NodeRuntime", "PoolModel"]
        ),
        library("System/MessageAuthentication", ["ByteFormat", "CCrypto", "LinuxPlatform"]),
        library("System/Mounts", ["CMount", "LinuxPlatform"]),
        compiling("gate.bpf.c", in: library("System/PortGate", ["CBPF", "LinuxPlatform", "PoolModel"])),
        .plugin(name: "CompileGate", capability: .buildTool()),
        library(
            "System/Statefile",
            [
                "ByteFormat", "CISCSI", "CLinux", "CNFS", "CephAccess", "LinuxPlatform", "Mounts",
                "NodeRuntime", "PoolModel", "StatefileLayout",
            ]
        ),

        system("Shared/CExpat", pkgConfig: "expat", apt: "libexpat1-dev"),
        system("Shared/CSystemd", pkgConfig: "libsystemd", apt: "libsystemd-dev"),
        .target(
            name: "CTOML",
            path: "Sources/Shared/CTOML",
            publicHeadersPath: ".",
            linkerSettings: [.linkedLibrary("tomlplusplus")]
        ),
        library("Shared/ClusterStack", ["LivesetEngine", "PoolModel"]),
        library(
            "Shared/Config",
            [
                "ByteFormat", "CExpat", "CTOML", "Control", "DaemonAPI", "Dom0", "LinuxPlatform",
                "LivesetEngine", "MessageAuthentication", "NodeRuntime", "PoolChange", "PoolModel",
                "Statefile", "StatefileLayout",
            ]
        ),
        library(
            "Shared/Control",
            ["CSystemd", "DaemonAPI", "LinuxPlatform", "LivesetEngine", "PoolModel", logging]
        ),
        library("Shared/DaemonAPI", ["PoolModel"]),
        library("Shared/Dom0", ["ClusterStack", "LinuxPlatform", "PoolModel"]),
        library("Shared/Health", ["DaemonAPI", "PoolModel"]),
        library("Shared/PoolChange", ["LivesetEngine", "PoolModel"]),

        library("Daemon/DaemonRules", ["DaemonAPI", "LivesetEngine", "NodeRuntime", "PoolModel"]),
        program("Daemon/holdfast-cluster-stack", ["ClusterStack", "Dom0", "LinuxPlatform", "PoolModel"]),
        library(
            "Daemon/DaemonRuntime",
            [
                "ByteFormat", "ClusterStack", "Config", "Control", "DaemonAPI", "DaemonRules", "Dom0",
                "FlightFormat", "Health", "HeartbeatWire", "LinuxPlatform", "LivesetEngine",
                "MessageAuthentication", "NodeRuntime", "PoolChange", "PoolModel", "PortGate", "Statefile",
                "StatefileLayout",
            ]
        ),
        program(
            "Daemon/holdfast-xapi-tool",
            [
                "ByteFormat", "ClusterStack", "Config", "Dom0", "HeartbeatWire", "LinuxPlatform",
                "MessageAuthentication", "NodeRuntime", "PoolModel", "Statefile", "StatefileLayout",
                argumentParser,
            ]
        ),
        program("Daemon/holdfastd", ["Config", "DaemonRuntime", "PoolModel", argumentParser]),

        system("Manager/CLibvirt", pkgConfig: "libvirt", apt: "libvirt-dev"),
        system("Manager/CMicroHTTP", pkgConfig: "libmicrohttpd", apt: "libmicrohttpd-dev"),
        system("Manager/CXML", pkgConfig: "libxml-2.0", apt: "libxml2-dev"),
        system("Manager/CZstd", pkgConfig: "libzstd", apt: "libzstd-dev"),
        library("Manager/FailoverPlanner", ["ManagerAPI", "PoolModel"]),
        library(
            "Manager/Hypervisors",
            [
                "CLibvirt", "CXML", "CephAccess", "DaemonAPI", "Health", "LinuxPlatform", "ManagerAPI",
                "MessageAuthentication", "Mounts",
                "PoolModel", "StorageAccess",
            ]
        ),
        library("Manager/ManagerAPI", ["DaemonAPI", "Health", "PoolModel"]),
        library(
            "Manager/ManagerCore",
            ["DaemonAPI", "FailoverPlanner", "Health", "ManagerAPI", "PoolModel"]
        ),
        library(
            "Manager/ManagerRuntime",
            [
                "ByteFormat", "CMicroHTTP", "CZstd", "Health", "RecordStorage", "Config", "Control",
                "DaemonAPI", "FailoverPlanner", "LinuxPlatform", "ManagerAPI", "ManagerCore",
                "MessageAuthentication", "PoolModel", "Statefile", "StatefileLayout", "StorageAccess",
                logging,
            ]
        ),
        library(
            "Manager/RecordStorage",
            ["ByteFormat", "ManagerAPI", "ManagerCore", "PoolModel", "StatefileLayout"]
        ),
        library(
            "Manager/StorageAccess",
            [
                "CephAccess", "DaemonAPI", "Health", "LinuxPlatform", "ManagerAPI", "Mounts", "PoolModel",
                "Statefile",
            ]
        ),
        program(
            "Manager/holdfast-manager",
            [
                "CephAccess", "Config", "Control", "DaemonAPI", "FailoverPlanner", "Health", "Hypervisors",
                "LinuxPlatform", "ManagerAPI", "ManagerCore", "ManagerRuntime", "MessageAuthentication",
                "PoolChange", "PoolModel", "Statefile", "StorageAccess", argumentParser, logging,
            ]
        ),

        library(
            "CommandLine/Commands",
            [
                "ByteFormat", "ClusterStack", "Config", "Control", "DaemonAPI", "Dom0", "FailoverPlanner",
                "Health", "LinuxPlatform", "ManagerAPI", "MessageAuthentication", "Mounts", "NodeRuntime",
                "PoolChange", "PoolModel", "Statefile", "StatefileLayout", "StorageAccess", argumentParser,
            ]
        ),
        program("CommandLine/holdfast", ["Commands"]),
        program(
            "CommandLine/holdfast-reference",
            [
                "Commands", "Config", "Control", "DaemonAPI", "Health", "LinuxPlatform", "ManagerAPI",
                argumentParser,
            ]
        ),

        cLibrary("Proof/CAllocationCount"),
        library("Proof/DRBDModel", ["ManagerAPI"]),
        library(
            "Proof/Explorer",
            [
                "DRBDModel", "LivesetEngine", "ManagerAPI", "ManagerCore", "NodeRuntime", "PoolChange",
                "PoolModel",
            ]
        ),
        library(
            "Proof/FlightReplay",
            ["Control", "DaemonAPI", "FlightFormat", "LivesetEngine", "PoolModel"]
        ),
        library(
            "Proof/RuntimeFakes",
            ["ByteFormat", "HeartbeatWire", "LivesetEngine", "NodeRuntime", "PoolModel", "StatefileLayout"]
        ),
        library(
            "Proof/Simulator",
            [
                "ByteFormat", "DaemonAPI", "DaemonRules", "FailoverPlanner", "Health", "HeartbeatWire",
                "LivesetEngine", "ManagerAPI", "ManagerCore", "NodeRuntime", "PoolChange", "PoolModel",
                "DRBDModel", "RecordStorage", "RuntimeFakes", "StatefileLayout",
            ]
        ),
        library(
            "Proof/SimulatorProof",
            ["LivesetEngine", "ManagerAPI", "PoolModel", "Simulator", "SimulatorScenarios"]
        ),
        library(
            "Proof/SimulatorScenarios",
            ["ClusterStack", "LivesetEngine", "PoolChange", "PoolModel", "Simulator"]
        ),
        library("Proof/SlowSuites", []),
        program(
            "Proof/holdfast-alloc-check",
            [
                "ByteFormat", "CAllocationCount", "LinuxPlatform", "LivesetEngine", "MessageAuthentication",
                "NodeRuntime", "PoolModel", "RuntimeFakes", "Statefile", "StatefileLayout",
            ]
        ),
        program(
            "Proof/holdfast-sim",
            [
                "Explorer", "FlightReplay", "LivesetEngine", "PoolModel", "Simulator", "SimulatorProof",
                "SimulatorScenarios", argumentParser,
            ]
        ),

        system("Lab/CFuse", pkgConfig: "fuse3", apt: "libfuse3-dev"),
        cLibrary("Lab/CLab"),
        // Without these options, the library would load the Swift runtime into every program.
        linked(cLibrary("Lab/CLabClock", ["CLab"]), with: ["-static-stdlib", "-nostartfiles"]),
        library("Lab/HypervisorContract", ["LinuxPlatform", "ManagerAPI", "PoolModel", "StorageAccess"]),
        library("Lab/LabPlatform", ["CFuse", "CLab"]),
        embedding("Ceph/cluster.py", in: library("Lab/LabWorld", ["LabPlatform"])),
        program("Lab/holdfast-lab", ["LabPlatform", "LabWorld", "PoolModel", argumentParser]),
        program("Lab/holdfast-lab-guest", ["LabPlatform", "LabWorld"]),
        program("Lab/holdfast-lab-host", ["LabPlatform", "LabWorld"]),
        program(
            "Lab/holdfast-large-pool",
            [
                "Control", "DaemonAPI", "FailoverPlanner", "LinuxPlatform", "ManagerAPI", "ManagerCore",
                "ManagerRuntime", "PoolModel",
            ]
        ),
        program("Lab/holdfast-silence-check", ["LinuxPlatform", "NodeRuntime", "PoolModel"]),
        program(
            "Lab/holdfast-storage-probe",
            ["HypervisorContract", "Hypervisors", "LinuxPlatform", "ManagerAPI", "StorageAccess"]
        ),

        tests(
            "Engine",
            [
                "ByteFormat", "FlightFormat", "HeartbeatWire", "LivesetEngine", "MessageAuthentication",
                "NodeRuntime", "PoolModel", "RuntimeFakes", "Simulator", "SlowSuites", "StatefileLayout",
            ]
        ),
        tests(
            "System",
            [
                "ByteFormat", "CLinux", "LabPlatform", "LinuxPlatform", "LivesetEngine", "NodeRuntime",
                "PoolModel", "RuntimeFakes", "Statefile", "StatefileLayout",
            ]
        ),
        tests(
            "Shared",
            [
                "ClusterStack", "Config", "Control", "DaemonAPI", "Dom0", "LinuxPlatform", "LivesetEngine",
                "MessageAuthentication", "PoolChange", "PoolModel", "Simulator", "SimulatorScenarios",
                "SlowSuites", "Statefile", logging,
            ]
        ),
        tests(
            "Daemon",
            [
                "Config", "Control", "DaemonAPI", "DaemonRules", "DaemonRuntime", "FlightFormat", "Health",
                "LinuxPlatform", "LivesetEngine", "MessageAuthentication", "NodeRuntime", "PoolChange",
                "PoolModel", "PortGate", "RuntimeFakes", "Statefile", "StatefileLayout",
            ]
        ),
        tests(
            "Manager",
            [
                "ByteFormat", "CephAccess", "Config", "Control", "DaemonAPI", "FailoverPlanner", "Health",
                "HypervisorContract", "Hypervisors", "LinuxPlatform", "ManagerAPI", "ManagerCore",
                "ManagerRuntime", "MessageAuthentication", "Mounts", "PoolChange", "PoolModel",
                "RecordStorage", "RuntimeFakes", "SlowSuites", "Statefile", "StatefileLayout",
                "StorageAccess", logging,
            ]
        ),
        tests(
            "CommandLine",
            [
                "Commands", "Config", "Control", "DaemonAPI", "Health", "ManagerAPI", "ManagerCore",
                "ManagerRuntime", "MessageAuthentication",
                "PoolChange", "PoolModel", "Statefile", "StatefileLayout", "StorageAccess",
                "holdfast-reference", argumentParser,
            ]
        ),
        excluding(
            "FuzzTests/Fuzzer.swift",
            from: tests(
                "Proof",
                [
                    "ByteFormat", "Config", "Control", "DaemonAPI", "FlightFormat", "FlightReplay",
                    "HeartbeatWire", "Hypervisors", "LinuxPlatform", "LivesetEngine", "ManagerAPI",
                    "ManagerCore", "ManagerRuntime", "MessageAuthentication", "NodeRuntime", "PoolChange",
                    "PoolModel", "RuntimeFakes", "Simulator", "SimulatorScenarios", "SlowSuites", "Statefile",
                    "StatefileLayout", "StorageAccess", "holdfast-sim", argumentParser,
                ]
            )
        ),
        tests(
            "Lab",
            [
                "LabPlatform", "LabWorld", "LinuxPlatform", "LivesetEngine", "NodeRuntime", "PoolModel",
                "holdfast-lab-guest", "holdfast-lab-host",
            ]
        ),
        tests(
            "Servers",
            [
                "ByteFormat", "LabPlatform", "LinuxPlatform", "LivesetEngine", "NodeRuntime", "PoolModel",
                "RuntimeFakes", "SlowSuites", "Statefile", "StatefileLayout",
            ]
        ),
        tests(
            "Libvirt",
            [
                "HypervisorContract", "Hypervisors", "LabPlatform", "LabWorld", "LinuxPlatform", "ManagerAPI",
                "PoolModel", "SlowSuites",
            ]
        ),
        tests(
            "Long",
            [
                "ClusterStack", "EngineTests", "Explorer", "FailoverPlanner", "FlightFormat", "LabPlatform",
                "LabWorld", "LivesetEngine", "ManagerAPI", "NodeRuntime", "PoolChange", "PoolModel",
                "ProofTests", "ManagerTests", "SharedTests", "RuntimeFakes", "Simulator", "SimulatorProof",
                "SimulatorScenarios",
                "SlowSuites", "holdfast-sim",
            ]
        ),
        .testTarget(name: "TidyTests", swiftSettings: settings("TidyTests")),
    ],
    cxxLanguageStandard: .cxx17
)

/// The targets that this one names as its dependencies.
@MainActor
func directNeeds(of target: String) -> [String] {
    let needs = package.targets.first { $0.name == target }?.dependencies ?? []
    return needs.compactMap { if case .byNameItem(let name, _) = $0 { name } else { nil } }
}

/// These targets, and all that they need.
@MainActor
func closure(of roots: [String]) -> Set<String> {
    var (needed, open) = (Set<String>(), roots)
    while let next = open.popLast() {
        if needed.insert(next).inserted { open += directNeeds(of: next) }
    }
    return needed
}

/// Removes every target that none of `roots` needs.
@MainActor
func keep(_ roots: [String]) {
    let needed = closure(of: roots + ["CompileGate"])
    package.targets.removeAll { !needed.contains($0.name) }
    if !needed.contains("CLabClock") { package.products = [] }
}

let hostPrograms = ["holdfast", "holdfastd", "holdfast-manager"]
let labPrograms = ["holdfast-lab", "holdfast-lab-host", "holdfast-lab-guest", "CLabClock"]

switch scope {
case .shipped: keep(hostPrograms + ["holdfast-ceph", "holdfast-cluster-stack", "holdfast-xapi-tool"])
case .demo: keep(hostPrograms + labPrograms)
case .test:
    let tests = Set(package.targets.filter(\.isTest).map(\.name))
    keep(hostPrograms + labPrograms + tests.subtracting(["ServersTests", "LibvirtTests", "LongTests"]))
case .fuzz:
    // The tests replay the seeds of this program.
    let fuzzer = program(
        "holdfast-fuzz",
        [
            "ByteFormat", "Config", "Control", "DaemonAPI", "HeartbeatWire", "Hypervisors", "LinuxPlatform",
            "ManagerAPI", "ManagerCore", "ManagerRuntime", "MessageAuthentication", "PoolChange", "PoolModel",
            "Statefile", "StatefileLayout", "StorageAccess",
        ]
    )
    fuzzer.path = "Tests/Proof/FuzzTests"
    package.targets.append(excluding("FuzzReplayTests.swift", from: fuzzer))
    keep([fuzzer.name])
case .all: break
}

// SwiftPM compiles a target again only if a direct dependency has changed. But its code also has the layout
// of every struct that lies inside theirs, and crashes with an old one (decision 0270).
for target in package.targets {
    let direct = directNeeds(of: target.name)
    target.dependencies += closure(of: direct).subtracting(direct).sorted().map { .byName(name: $0) }
}
