// swift-tools-version: 6.2
// docs/internals/architecture.md explains the folders and layers. TidyTests checks the import rules.
import PackageDescription

/// Deliberate breakages of the protocol, in a build that tests the proof; scripts/mutants.sh asks for it.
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

/// Targets that scripts/quick.sh optimises as well.
///
/// Simulations and searches are too slow otherwise.
let alwaysOptimised: Set = [
    "PoolModel", "ByteFormat", "HeartbeatWire", "StatefileLayout", "LivesetEngine", "FlightFormat",
    "NodeRuntime", "FailoverPlanner", "RuntimeFakes", "Simulator", "Explorer", "ClusterStack", "TidyTests",
    "RecordStorage",
]

func name(_ path: String) -> String { String(path.split(separator: "/").last ?? "") }

func settings(_ path: String) -> [SwiftSetting] {
    // The loops and codecs are generic. They take half the time when they are specialised across modules.
    var optimised = ["-cross-module-optimization"]
    // These checks cost a sixth of a swarm's time.
    if name(path) == "Simulator" { optimised.append("-enforce-exclusivity=unchecked") }
    // The frontend's own option wins over the -Onone of the quick build.
    if alwaysOptimised.contains(name(path)) { optimised += ["-Xfrontend", "-O"] }
    return strict + [.unsafeFlags(optimised, .when(configuration: .release))]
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

func tests(_ path: String, _ needs: [Target.Dependency]) -> Target {
    .testTarget(name: name(path), dependencies: needs, path: "Tests/" + path, swiftSettings: settings(path))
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

/// The fuzzers' targets: as tests that replay their seeds, or as the program that scripts/fuzz.sh asks for.
func fuzzing(_ needs: [Target.Dependency]) -> Target {
    let isProgram = Context.environment["HOLDFAST_FUZZ"] != nil
    let path = "Proof/FuzzTests"
    let target = isProgram ? program("Proof/holdfast-fuzz", needs) : tests(path, needs)
    (target.path, target.exclude) = ("Tests/" + path, [isProgram ? "FuzzReplayTests.swift" : "Fuzzer.swift"])
    return target
}

let package = Package(
    name: "holdfast",
    products: [
        // Preloaded into the programs of a lab host, so that its clock can run too fast or too slow.
        .library(name: "holdfast-lab-clock", type: .dynamic, targets: ["CLabClock"])
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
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
                "CLibvirt", "CXML", "CephAccess", "Health", "LinuxPlatform", "ManagerAPI", "Mounts",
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
        library(
            "Proof/Explorer",
            ["LivesetEngine", "ManagerAPI", "ManagerCore", "NodeRuntime", "PoolModel"]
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
                "RecordStorage", "RuntimeFakes", "StatefileLayout",
            ]
        ),
        library("Proof/SimulatorProof", ["LivesetEngine", "PoolModel", "Simulator", "SimulatorScenarios"]),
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
        program(
            "Lab/holdfast-lab",
            [
                "Config", "Control", "DaemonAPI", "LabPlatform", "LabWorld", "ManagerAPI", "PoolChange",
                "PoolModel", argumentParser,
            ]
        ),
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

        tests("Engine/ByteFormatTests", ["ByteFormat", "MessageAuthentication", "RuntimeFakes"]),
        tests(
            "Engine/FlightFormatTests",
            ["ByteFormat", "FlightFormat", "LivesetEngine", "PoolModel", "RuntimeFakes"]
        ),
        tests(
            "Engine/HeartbeatWireTests",
            ["ByteFormat", "HeartbeatWire", "MessageAuthentication", "PoolModel", "RuntimeFakes"]
        ),
        tests(
            "Engine/LivesetEngineTests",
            ["LivesetEngine", "PoolModel", "Simulator", "SimulatorScenarios", "SlowSuites"]
        ),
        tests(
            "Engine/NodeRuntimeTests",
            [
                "FlightFormat", "HeartbeatWire", "LivesetEngine", "NodeRuntime", "PoolModel", "RuntimeFakes",
                "SlowSuites", "StatefileLayout",
            ]
        ),
        tests("Engine/PoolModelTests", ["PoolModel"]),
        tests(
            "Engine/StatefileLayoutTests",
            [
                "ByteFormat", "MessageAuthentication", "PoolModel", "RuntimeFakes", "SlowSuites",
                "StatefileLayout",
            ]
        ),
        tests(
            "System/LinuxPlatformTests",
            [
                "CLinux", "LabPlatform", "LinuxPlatform", "LivesetEngine", "NodeRuntime", "PoolModel",
                "RuntimeFakes",
            ]
        ),
        tests(
            "System/StatefileBlockTests",
            [
                "ByteFormat", "CLinux", "LabPlatform", "LinuxPlatform", "LivesetEngine", "NodeRuntime",
                "PoolModel", "RuntimeFakes", "Statefile", "StatefileLayout",
            ]
        ),
        tests(
            "System/StatefileISCSITests",
            [
                "ByteFormat", "LinuxPlatform", "LivesetEngine", "NodeRuntime", "PoolModel", "RuntimeFakes",
                "SlowSuites", "Statefile", "StatefileLayout",
            ]
        ),
        tests(
            "System/StatefileMediumTests",
            [
                "ByteFormat", "LinuxPlatform", "NodeRuntime", "PoolModel", "RuntimeFakes", "Statefile",
                "StatefileLayout",
            ]
        ),
        tests(
            "System/StatefileNFSTests",
            [
                "ByteFormat", "LabPlatform", "LinuxPlatform", "NodeRuntime", "PoolModel", "RuntimeFakes",
                "SlowSuites", "Statefile", "StatefileLayout",
            ]
        ),
        tests("Shared/AdminSocketTests", ["Control", "DaemonAPI", "LinuxPlatform", "PoolModel"]),
        tests(
            "Shared/ClusterStackTests",
            [
                "ClusterStack", "LinuxPlatform", "LivesetEngine", "PoolModel", "Simulator",
                "SimulatorScenarios", "SlowSuites",
            ]
        ),
        tests(
            "Shared/DaemonConfigTests",
            [
                "Config", "Control", "Dom0", "LinuxPlatform", "LivesetEngine", "PoolChange", "PoolModel",
                "Statefile",
            ]
        ),
        tests(
            "Shared/JournalLogTests",
            ["Control", "DaemonAPI", "LinuxPlatform", "LivesetEngine", "PoolModel", logging]
        ),
        tests("Shared/PoolChangeTests", ["PoolChange", "PoolModel"]),
        tests(
            "Shared/PoolStoreTests",
            ["Config", "LinuxPlatform", "MessageAuthentication", "PoolChange", "PoolModel", "Statefile"]
        ),
        tests(
            "Daemon/DaemonRuntimeTests",
            [
                "ByteFormat", "Config", "Control", "DaemonAPI", "DaemonRules", "DaemonRuntime",
                "FlightFormat", "LinuxPlatform", "LivesetEngine", "MessageAuthentication", "NodeRuntime",
                "Health", "PoolChange", "PoolModel", "PortGate", "RuntimeFakes", "Statefile",
                "StatefileLayout",
            ]
        ),
        tests("Manager/DomainXMLTests", ["Hypervisors"]),
        tests(
            "Manager/FailoverPlannerTests",
            ["FailoverPlanner", "ManagerAPI", "PoolModel", "RuntimeFakes", "SlowSuites"]
        ),
        tests(
            "Manager/FastRecoveryTests",
            ["DaemonAPI", "Hypervisors", "ManagerAPI", "ManagerCore", "Mounts", "PoolModel", "StorageAccess"]
        ),
        tests(
            "Manager/GuestFilesTests",
            [
                "CephAccess", "HypervisorContract", "Hypervisors", "LinuxPlatform", "ManagerAPI", "Mounts",
                "PoolModel", "StorageAccess",
            ]
        ),
        tests(
            "Manager/HypervisorLibvirtTests",
            [
                "HypervisorContract", "Hypervisors", "LabPlatform", "LabWorld", "LinuxPlatform", "ManagerAPI",
                "PoolModel", "SlowSuites",
            ]
        ),
        tests(
            "Manager/ManagerTests",
            [
                "ByteFormat", "Config", "Control", "DaemonAPI", "FailoverPlanner", "Health",
                "HypervisorContract", "Hypervisors", "LinuxPlatform", "ManagerAPI", "ManagerCore",
                "ManagerRuntime", "MessageAuthentication", "PoolModel", "RecordStorage", "RuntimeFakes",
                "SlowSuites", "Statefile", "StatefileLayout", logging,
            ]
        ),
        tests(
            "Manager/MonitoringTests",
            [
                "Config", "DaemonAPI", "Health", "LinuxPlatform", "ManagerAPI", "ManagerCore",
                "ManagerRuntime", "PoolChange", "PoolModel",
            ]
        ),
        tests(
            "CommandLine/HoldfastTests",
            [
                "Config", "Control", "DaemonAPI", "FailoverPlanner", "Health", "ManagerAPI",
                "MessageAuthentication", "PoolChange", "PoolModel", "Statefile", "StatefileLayout",
                "StorageAccess", "Commands", "holdfast-reference", argumentParser,
            ]
        ),
        tests("Proof/ExplorerTests", ["Explorer", "LivesetEngine", "PoolModel", "SlowSuites"]),
        tests(
            "Proof/FlightReplayTests",
            [
                "FlightFormat", "FlightReplay", "LivesetEngine", "NodeRuntime", "PoolModel", "RuntimeFakes",
                "SlowSuites",
            ]
        ),
        fuzzing([
            "ByteFormat", "Config", "Control", "DaemonAPI", "HeartbeatWire", "Hypervisors", "LinuxPlatform",
            "ManagerAPI", "ManagerCore", "ManagerRuntime", "MessageAuthentication", "PoolChange", "PoolModel",
            "Statefile", "StatefileLayout", "StorageAccess",
        ]),
        tests(
            "Proof/HoldfastSimTests",
            ["PoolModel", "SimulatorScenarios", "SlowSuites", "holdfast-sim", argumentParser]
        ),
        tests(
            "Proof/SimulatorProofTests",
            ["LivesetEngine", "PoolModel", "SimulatorProof", "SimulatorScenarios", "SlowSuites"]
        ),
        tests(
            "Proof/SimulatorScenariosTests",
            ["LivesetEngine", "PoolChange", "PoolModel", "Simulator", "SimulatorScenarios", "SlowSuites"]
        ),
        tests(
            "Proof/SimulatorTests",
            [
                "HeartbeatWire", "LivesetEngine", "NodeRuntime", "PoolModel", "Simulator", "SlowSuites",
                "StatefileLayout",
            ]
        ),
        tests(
            "Lab/LabWorldTests",
            [
                "LabPlatform", "LabWorld", "LinuxPlatform", "LivesetEngine", "NodeRuntime", "PoolModel",
                "SlowSuites", "holdfast-lab-guest", "holdfast-lab-host",
            ]
        ),
        tests("TidyTests", []),
    ],
    cxxLanguageStandard: .cxx17
)
