// swift-tools-version: 6.2
// docs/ARCHITECTURE.md explains the folders and layers. TidyTests checks the import rules.
import PackageDescription

/// Deliberate breakages of the protocol, in a build that tests the proof; scripts/mutants.sh asks for it.
let mutants: [SwiftSetting] =
    Context.environment["HOLDFAST_MUTANTS"] == nil ? [] : [.define("HOLDFAST_MUTANTS")]

/// Compiler settings every Swift target is built with.
let strict: [SwiftSetting] =
    mutants + [
        .swiftLanguageMode(.v6), .strictMemorySafety(), .treatAllWarnings(as: .error),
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
    "NodeRuntime",
    "FailoverPlanner", "RuntimeFakes", "Simulator", "Explorer", "ClusterStack", "TidyTests", "Metrics",
    "SmallJSON",
]

func name(_ path: String) -> String { String(path.split(separator: "/").last ?? "") }

func settings(_ path: String) -> [SwiftSetting] {
    // The loops and codecs are generic. They take half the time when they are specialised across modules.
    var optimised = ["-cross-module-optimization"]
    // These checks cost a sixth of a swarm's time.
    if name(path) == "Simulator" { optimised.append("-enforce-exclusivity=unchecked") }
    if name(path) == "holdfastd" { optimised.append("-Osize") }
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

/// The daemon locks its program into memory, so it is linked to keep that small (decision 0150).
func daemon(_ path: String, _ needs: [Target.Dependency]) -> Target {
    let (target, folder) = (program(path, needs), "\(Context.packageDirectory)/Sources/\(path)/Linking")
    target.exclude = ["Linking"]
    let options = ["--script=\(folder)/layout.ld", "--no-export-dynamic"].flatMap { ["-Xlinker", $0] }
    return linked(target, with: ["-use-ld=lld", "-L", folder] + options)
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
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
    ],
    targets: [
        library("Core/AdminProtocol", ["HypervisorAPI", "PoolModel"]),
        library("Core/ByteFormat", []),
        library("Core/ClusterStack", ["LivesetEngine", "PoolModel"]),
        library("Core/DaemonRules", ["AdminProtocol", "LivesetEngine", "PoolModel"]),
        library("Core/FailoverPlanner", ["AdminProtocol", "PoolModel"]),
        library("Core/FastRecovery", ["AdminProtocol", "HypervisorAPI", "ManagerCore", "PoolModel"]),
        library("Core/FlightFormat", ["ByteFormat", "LivesetEngine", "PoolModel"]),
        library("Core/HeartbeatWire", ["ByteFormat", "PoolModel"]),
        library("Core/HypervisorAPI", ["PoolModel"]),
        library("Core/Incidents", ["AdminProtocol", "PoolModel"]),
        library("Core/LivesetEngine", ["PoolModel"]),
        library("Core/ManagerCore", ["AdminProtocol", "FailoverPlanner", "HypervisorAPI", "PoolModel"]),
        library("Core/Metrics", ["AdminProtocol"]),
        library(
            "Core/NodeRuntime",
            ["ByteFormat", "FlightFormat", "HeartbeatWire", "LivesetEngine", "PoolModel", "StatefileLayout"]
        ),
        library("Core/PoolChange", ["LivesetEngine", "PoolModel"]),
        library("Core/PoolModel", []),
        library("Core/StatefileLayout", ["ByteFormat", "PoolModel"]),
        library("Core/StorageFencing", ["AdminProtocol", "HypervisorAPI"]),

        system("Platform/CCrypto", pkgConfig: "libcrypto", apt: "libssl-dev"),
        system("Platform/CExpat", pkgConfig: "expat", apt: "libexpat1-dev"),
        cLibrary("Platform/CLinux"),
        library(
            "Platform/LinuxPlatform",
            ["ByteFormat", "CLinux", "HypervisorAPI", "LivesetEngine", "NodeRuntime", "PoolModel"]
        ),
        library("Platform/MessageAuthentication", ["ByteFormat", "CCrypto", "LinuxPlatform"]),
        system("Platform/CMicroHTTP", pkgConfig: "libmicrohttpd", apt: "libmicrohttpd-dev"),
        library("Platform/SmallHTTP", ["CMicroHTTP", "LinuxPlatform"]),
        system("Platform/CJSON", pkgConfig: "json-c", apt: "libjson-c-dev"),
        library("Platform/SmallJSON", ["CJSON"]),
        library("Platform/SmallXML", ["CExpat"]),
        library("Platform/TerminalScreen", []),

        system("Statefile/CISCSI", pkgConfig: "libiscsi", apt: "libiscsi-dev"),
        system("Statefile/CNFS", pkgConfig: "libnfs", apt: "libnfs-dev"),
        library(
            "Statefile/StatefileBlock",
            ["ByteFormat", "CLinux", "LinuxPlatform", "PoolModel", "StatefileMedium"]
        ),
        library(
            "Statefile/StatefileISCSI",
            ["ByteFormat", "CISCSI", "LinuxPlatform", "PoolModel", "StatefileMedium"]
        ),
        library(
            "Statefile/StatefileMedium",
            ["ByteFormat", "LinuxPlatform", "NodeRuntime", "PoolModel", "StatefileLayout"]
        ),
        library(
            "Statefile/StatefileNFS",
            ["ByteFormat", "CNFS", "LinuxPlatform", "PoolModel", "StatefileLayout", "StatefileMedium"]
        ),
        library(
            "Statefile/StatefileTransports",
            [
                "ByteFormat", "LinuxPlatform", "PoolModel", "StatefileBlock", "StatefileISCSI",
                "StatefileLayout", "StatefileMedium", "StatefileNFS",
            ]
        ),

        system("Hypervisors/CLibvirt", pkgConfig: "libvirt", apt: "libvirt-dev"),
        system("Hypervisors/CXML", pkgConfig: "libxml-2.0", apt: "libxml2-dev"),
        library("Hypervisors/DomainXML", ["CXML"]),
        library("Hypervisors/HypervisorContract", ["HypervisorAPI", "LinuxPlatform", "PoolModel"]),
        library(
            "Hypervisors/HypervisorLibvirt",
            [
                "DomainXML", "HypervisorAPI", "LibvirtClient", "LinuxPlatform", "PoolModel", "StorageAccess",
                "StorageFencing",
            ]
        ),
        library("Hypervisors/HypervisorProcess", ["HypervisorAPI", "LinuxPlatform", "PoolModel"]),
        library("Hypervisors/LibvirtClient", ["CLibvirt", "HypervisorAPI", "LinuxPlatform", "PoolModel"]),

        library("Services/AdminJSON", ["AdminSocket", "SmallJSON"]),
        library("Services/AdminSocket", ["AdminProtocol", "LinuxPlatform", "PoolModel", "SmallJSON"]),
        library(
            "Services/AlertDelivery",
            ["AdminProtocol", "DaemonConfig", "Incidents", "LinuxPlatform", "PoolModel", logging]
        ),
        library(
            "Services/DaemonConfig",
            [
                "AdminProtocol", "ByteFormat", "Dom0", "Incidents", "LinuxPlatform", "LivesetEngine",
                "MessageAuthentication", "PoolChange", "PoolModel", "SmallXML", "StatefileLayout",
                "SmallJSON", "StatefileMedium",
            ]
        ),
        library("Services/Dom0", ["ClusterStack", "LinuxPlatform", "PoolModel"]),
        library("Services/JournalLog", ["LinuxPlatform", "LivesetEngine", "PoolModel", logging]),
        library(
            "Services/ManagerRuntime",
            [
                "AdminProtocol", "AdminSocket", "ByteFormat", "FailoverPlanner", "HypervisorAPI",
                "LinuxPlatform", "ManagerCore", "MessageAuthentication", "PoolModel", "StatefileLayout",
                "StatefileMedium", "StatefileTransports", logging,
                "AdminJSON", "Incidents", "Metrics",
            ]
        ),
        library(
            "Services/PoolStore",
            [
                "SmallJSON",
                "AdminProtocol", "ByteFormat", "DaemonConfig", "LinuxPlatform", "MessageAuthentication",
                "NodeRuntime", "PoolChange", "PoolModel", "StatefileLayout", "StatefileMedium",
                "StatefileTransports",
            ]
        ),
        library(
            "Services/StorageAccess",
            ["AdminProtocol", "HypervisorAPI", "LinuxPlatform", "PoolModel", "StorageFencing"]
        ),

        program(
            "Programs/holdfast",
            [
                "StatefileISCSI", "StorageAccess", "StorageFencing",
                "PoolChange", "PoolStore",
                "AdminProtocol", "AdminSocket", "ByteFormat", "ClusterStack", "DaemonConfig", "Dom0",
                "FailoverPlanner", "HypervisorAPI", "LinuxPlatform", "MessageAuthentication", "NodeRuntime",
                "PoolModel", "StatefileLayout", "StatefileMedium", "StatefileTransports", argumentParser,
                "AdminJSON", "SmallXML", "TerminalScreen",
                "Metrics",
            ]
        ),
        program("Programs/holdfast-cluster-stack", ["ClusterStack", "Dom0", "LinuxPlatform", "PoolModel"]),
        program(
            "Programs/holdfast-manager",
            [
                "AdminProtocol", "AdminSocket", "DaemonConfig", "FailoverPlanner", "FastRecovery",
                "HypervisorAPI",
                "MessageAuthentication", "PoolChange",
                "HypervisorLibvirt", "HypervisorProcess", "JournalLog", "LinuxPlatform", "ManagerCore",
                "ManagerRuntime", "PoolModel", "StatefileBlock", "StatefileMedium", argumentParser, logging,
                "AlertDelivery", "Incidents", "Metrics", "SmallHTTP", "StorageAccess", "StorageFencing",
            ]
        ),
        daemon(
            "Programs/holdfastd",
            [
                "PoolChange", "PoolStore",
                "AdminProtocol", "AdminSocket", "ByteFormat", "ClusterStack", "DaemonConfig", "DaemonRules",
                "Dom0", "FlightFormat", "HeartbeatWire", "JournalLog", "LinuxPlatform", "LivesetEngine",
                "MessageAuthentication", "NodeRuntime", "PoolModel", "StatefileLayout", "StatefileMedium",
                "SmallJSON", "StatefileTransports",
            ]
        ),

        cLibrary("Proof/CAllocationCount"),
        library("Proof/Explorer", ["LivesetEngine", "NodeRuntime", "PoolModel"]),
        library("Proof/FlightReplay", ["FlightFormat", "JournalLog", "LivesetEngine", "PoolModel"]),
        library(
            "Proof/RuntimeFakes",
            ["ByteFormat", "HeartbeatWire", "LivesetEngine", "NodeRuntime", "PoolModel", "StatefileLayout"]
        ),
        library(
            "Proof/Simulator",
            [
                "AdminProtocol", "ByteFormat", "DaemonRules", "FastRecovery", "HeartbeatWire",
                "HypervisorAPI",
                "LivesetEngine", "ManagerCore", "NodeRuntime", "PoolModel", "RuntimeFakes", "StatefileLayout",
            ]
        ),
        library(
            "Proof/SimulatorProof",
            [
                "AdminProtocol", "DaemonRules", "FastRecovery", "LivesetEngine", "PoolModel", "Simulator",
                "SimulatorScenarios",
            ]
        ),
        library(
            "Proof/SimulatorScenarios",
            ["ClusterStack", "LivesetEngine", "PoolChange", "PoolModel", "Simulator"]
        ),
        program(
            "Proof/holdfast-alloc-check",
            [
                "ByteFormat", "CAllocationCount", "LinuxPlatform", "LivesetEngine", "MessageAuthentication",
                "NodeRuntime", "PoolModel", "RuntimeFakes", "StatefileBlock", "StatefileISCSI",
                "StatefileLayout", "StatefileMedium",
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
        library("Lab/LabPlatform", ["CFuse", "CLab"]),
        library("Lab/LabWorld", ["LabPlatform"]),
        program(
            "Lab/holdfast-lab",
            ["AdminProtocol", "AdminSocket", "LabPlatform", "LabWorld", "PoolModel", argumentParser]
        ),
        program("Lab/holdfast-lab-guest", ["LabPlatform", "LabWorld"]),
        program("Lab/holdfast-lab-host", ["LabPlatform", "LabWorld"]),
        program(
            "Lab/holdfast-large-pool",
            [
                "AdminProtocol", "AdminSocket", "FailoverPlanner", "HypervisorAPI", "LinuxPlatform",
                "AdminJSON", "ManagerCore", "ManagerRuntime", "Metrics", "PoolModel",
            ]
        ),
        program("Lab/holdfast-silence-check", ["LinuxPlatform", "NodeRuntime", "PoolModel"]),
        program(
            "Lab/holdfast-storage-probe",
            [
                "AdminProtocol", "HypervisorAPI", "LinuxPlatform", "PoolModel", "StorageAccess",
                "StorageFencing",
            ]
        ),

        tests("Core/ByteFormatTests", ["ByteFormat", "MessageAuthentication"]),
        tests(
            "Core/ClusterStackTests",
            [
                "ClusterStack", "LinuxPlatform", "LivesetEngine", "PoolModel", "Simulator",
                "SimulatorScenarios",
            ]
        ),
        tests("Core/FailoverPlannerTests", ["FailoverPlanner", "PoolModel"]),
        tests(
            "Core/FastRecoveryTests",
            ["AdminProtocol", "FastRecovery", "HypervisorAPI", "ManagerCore", "PoolModel", "StorageFencing"]
        ),
        tests("Core/FlightFormatTests", ["ByteFormat", "FlightFormat", "LivesetEngine", "PoolModel"]),
        tests(
            "Core/HeartbeatWireTests",
            ["ByteFormat", "HeartbeatWire", "MessageAuthentication", "PoolModel"]
        ),
        tests("Core/LivesetEngineTests", ["LivesetEngine", "PoolModel", "Simulator", "SimulatorScenarios"]),
        tests(
            "Core/NodeRuntimeTests",
            [
                "FlightFormat", "HeartbeatWire", "LivesetEngine", "NodeRuntime", "PoolModel", "RuntimeFakes",
                "StatefileLayout",
            ]
        ),
        tests(
            "Core/PoolChangeTests",
            ["LivesetEngine", "PoolChange", "PoolModel", "Simulator", "SimulatorScenarios"]
        ),
        tests("Core/PoolModelTests", ["PoolModel"]),
        tests(
            "Core/StatefileLayoutTests",
            ["ByteFormat", "MessageAuthentication", "PoolModel", "StatefileLayout"]
        ),
        tests(
            "Platform/LinuxPlatformTests",
            [
                "CLinux", "LabPlatform", "LinuxPlatform", "LivesetEngine", "NodeRuntime", "PoolModel",
                "RuntimeFakes",
            ]
        ),
        tests(
            "Statefile/StatefileBlockTests",
            [
                "ByteFormat", "CLinux", "LabPlatform", "LinuxPlatform", "LivesetEngine", "NodeRuntime",
                "PoolModel", "RuntimeFakes", "StatefileBlock", "StatefileLayout", "StatefileMedium",
            ]
        ),
        tests(
            "Statefile/StatefileISCSITests",
            [
                "ByteFormat", "LinuxPlatform", "LivesetEngine", "NodeRuntime", "PoolModel", "RuntimeFakes",
                "StatefileISCSI", "StatefileLayout", "StatefileMedium",
            ]
        ),
        tests(
            "Statefile/StatefileMediumTests",
            [
                "ByteFormat", "LinuxPlatform", "NodeRuntime", "PoolModel", "RuntimeFakes", "StatefileLayout",
                "StatefileMedium",
            ]
        ),
        tests(
            "Statefile/StatefileNFSTests",
            [
                "ByteFormat", "LabPlatform", "LinuxPlatform", "NodeRuntime", "PoolModel", "RuntimeFakes",
                "StatefileLayout", "StatefileMedium", "StatefileNFS",
            ]
        ),
        tests("Hypervisors/DomainXMLTests", ["DomainXML"]),
        tests(
            "Hypervisors/GuestFilesTests",
            ["DomainXML", "HypervisorAPI", "HypervisorLibvirt", "LibvirtClient", "PoolModel"]
        ),
        tests(
            "Hypervisors/HypervisorLibvirtTests",
            [
                "HypervisorAPI", "HypervisorContract", "HypervisorLibvirt", "LabPlatform", "LabWorld",
                "LinuxPlatform", "PoolModel",
            ]
        ),
        tests(
            "Services/AdminSocketTests",
            ["AdminJSON", "AdminProtocol", "AdminSocket", "LinuxPlatform", "PoolModel", "SmallJSON"]
        ),
        tests(
            "Services/DaemonConfigTests",
            [
                "DaemonConfig", "Dom0", "LinuxPlatform", "LivesetEngine", "PoolModel", "SmallJSON",
                "StatefileMedium",
            ]
        ),
        tests(
            "Services/PoolStoreTests",
            [
                "DaemonConfig", "LinuxPlatform", "MessageAuthentication", "NodeRuntime", "PoolChange",
                "PoolModel",
                "PoolStore", "StatefileLayout", "StatefileMedium", "StatefileTransports",
            ]
        ),
        tests("Services/JournalLogTests", ["JournalLog", "LivesetEngine", "PoolModel", logging]),
        tests(
            "Services/ManagerTests",
            [
                "AdminProtocol", "AdminSocket", "ByteFormat", "FailoverPlanner", "HypervisorAPI",
                "HypervisorContract", "HypervisorProcess", "LinuxPlatform", "ManagerCore", "ManagerRuntime",
                "MessageAuthentication", "PoolModel", "StatefileBlock", "StatefileLayout", "StatefileMedium",
                "AdminJSON", logging,
            ]
        ),
        tests(
            "Services/MonitoringTests",
            [
                "AdminProtocol", "AlertDelivery", "DaemonConfig", "Incidents", "LinuxPlatform", "ManagerCore",
                "ManagerRuntime", "Metrics", "PoolModel",
            ]
        ),
        tests(
            "Programs/HoldfastTests",
            [
                "AdminProtocol", "AdminSocket", "FailoverPlanner", "MessageAuthentication", "PoolModel",
                "StatefileBlock",
                "PoolChange", "PoolStore", "StatefileLayout", "StatefileMedium", "holdfast", argumentParser,
            ]
        ),
        tests(
            "Programs/holdfastdTests",
            [
                "AdminProtocol", "AdminSocket", "DaemonConfig", "DaemonRules", "FlightFormat", "JournalLog",
                "LinuxPlatform", "LivesetEngine", "MessageAuthentication", "NodeRuntime", "PoolModel",
                "RuntimeFakes", "StatefileBlock", "StatefileLayout", "StatefileMedium", "holdfastd",
            ]
        ),
        tests("Proof/ExplorerTests", ["Explorer", "LivesetEngine", "PoolModel"]),
        tests(
            "Proof/FlightReplayTests",
            ["FlightFormat", "FlightReplay", "LivesetEngine", "NodeRuntime", "PoolModel", "RuntimeFakes"]
        ),
        tests("Proof/HoldfastSimTests", ["PoolModel", "SimulatorScenarios", "holdfast-sim", argumentParser]),
        tests(
            "Proof/SimulatorProofTests",
            ["LivesetEngine", "PoolModel", "SimulatorProof", "SimulatorScenarios"]
        ),
        tests("Proof/SimulatorScenariosTests", ["PoolModel", "Simulator", "SimulatorScenarios"]),
        tests(
            "Proof/SimulatorTests",
            ["HeartbeatWire", "LivesetEngine", "NodeRuntime", "PoolModel", "Simulator", "StatefileLayout"]
        ),
        tests(
            "Lab/LabWorldTests",
            [
                "LabPlatform", "LabWorld", "LinuxPlatform", "LivesetEngine", "NodeRuntime", "PoolModel",
                "holdfast-lab-guest", "holdfast-lab-host",
            ]
        ),
        tests("TidyTests", []),
    ]
)
