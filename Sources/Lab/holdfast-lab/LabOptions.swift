import ArgumentParser
import LabPlatform
import LabWorld

/// The options that select a lab.
struct LabChoice: ParsableArguments {
    @Option(help: "The lab's name. Each lab on a machine needs its own.")
    var id = "lab"

    @Option(help: "The lab's folder (default: /run/holdfast-lab/ID as root, else /tmp/holdfast-lab-UID/ID).")
    var directory: String?

    var folder: String { directory ?? LabPlan.usualDirectory(id: id) }

    func session() throws(LabError) -> LabSession { try LabSession(directory: folder) }
}

/// The options for building a lab.
struct LabOptions: ParsableArguments {
    @OptionGroup var choice: LabChoice

    @Option(help: "How many hosts, 2 to 8; with --bare, up to 64.")
    var hosts = 3

    @Option(help: "netns (namespaces and cgroups; root) or loopback (127.0.x.y, plain processes).")
    var mode: LabMode = .netns

    @Option(help: "What runs the VMs: process, or libvirt (QEMU guests; a libvirtd on each host).")
    var driver: GuestDriver = .process

    @Option(
        help:
            "Where the statefile is: the lab's disk service (file, block) or a real server (iscsi, nfs, ceph)."
    )
    var statefile: LabStatefile = .file

    @Option(
        help:
            "Where Ceph runs; libvirt guests then have RBD disks. With --statefile ceph the default is hosts."
    )
    var ceph: CephLayout?

    @Option(help: "Timing: fast, default or conservative.")
    var profile = "fast"

    @Option(help: "Networks that carry heartbeats: 1 (mgmt) or 2 (mgmt and stor).")
    var heartbeatNetworks = 1

    @Flag(name: .customLong("ipv6"), help: "Heartbeats over IPv6.")
    var usesIPv6 = false

    @Flag(help: "Use the switch as each host's ping target.")
    var pingTarget = false

    @Option(help: "What a host does when it is the only one to lose storage: stay or fence.")
    var onStorageLoss = "stay"

    @Option(help: "What two hosts do when the network between them fails: hold or tie-break.")
    var onEvenPartition = "hold"

    @Option(help: "Milliseconds from a reset to the next boot.")
    var bootDelay = 1000

    @Option(help: "Milliseconds after a reset in which in-flight writes may still land; 0 drops them.")
    var lateWrites = 0

    @Option(help: "The hosts' weights in the master election, such as 100,200,100.")
    var weights = ""

    @Flag(help: "Keep the limits on flapping and boot loops (FAULT-7, FAULT-8), which a lab turns off.")
    var keepLimits = false

    @Flag(help: "Let the hosts use the gate, which a lab turns off. The lab's own disks do not pass it.")
    var gate = false

    @Option(help: ArgumentHelp("A further setting of the pool; repeat it.", valueName: "key=value"))
    var set: [String] = []

    @Option(
        help: ArgumentHelp(
            "A further setting of each host's own file, or of one host's; {host} is its name. Repeat it.",
            valueName: "[host:]key=value"
        )
    )
    var hostSet: [String] = []

    @Option(help: "The folder with the Holdfast programs (default: this program's folder).")
    var binaries: String?

    func plan(hosts count: Int? = nil, id: String? = nil, xapiStandIn: String? = nil, isBare: Bool = false)
        throws(LabError)
        -> LabPlan
    {
        let id = id ?? choice.id
        let folder = if let binaries { binaries } else { try LabOptions.ownFolder() }
        var plan = LabPlan(id: id, binaries: folder, directory: choice.directory)
        plan.mode = mode
        plan.driver = driver
        // A QEMU guest's clock is its own.
        plan.hostsHaveOwnClocks = driver == .libvirt
        plan.hostCount = count ?? hosts
        plan.statefile = statefile
        plan.ceph = ceph ?? (statefile == .ceph ? .hosts : nil)
        plan.profile = profile
        plan.heartbeatNetworkCount = heartbeatNetworks
        plan.onStorageLoss = onStorageLoss
        plan.onEvenPartition = onEvenPartition
        plan.usesIPv6 = usesIPv6
        plan.hasPingTarget = pingTarget
        plan.bootDelayMilliseconds = bootDelay
        plan.lateWriteMilliseconds = lateWrites
        plan.weights = weights.split(separator: ",").compactMap { Int($0) }
        plan.keepsLimits = keepLimits
        plan.usesGate = gate
        (plan.poolSettings, plan.hostSettings) = (set, hostSet)
        (plan.xapiStandIn, plan.isBare) = (xapiStandIn, isBare)
        try plan.check()
        return plan
    }

    /// The command-line options that reproduce this lab.
    var words: String {
        var words = "--hosts \(hosts) --profile \(profile)"
        if driver != .process { words += " --driver \(driver.rawValue)" }
        if mode != .netns { words += " --mode \(mode.rawValue)" }
        if statefile != .file { words += " --statefile \(statefile.rawValue)" }
        if let ceph { words += " --ceph \(ceph.rawValue)" }
        if heartbeatNetworks != 1 { words += " --heartbeat-networks \(heartbeatNetworks)" }
        if usesIPv6 { words += " --ipv6" }
        if pingTarget { words += " --ping-target" }
        if onStorageLoss != "stay" { words += " --on-storage-loss \(onStorageLoss)" }
        if onEvenPartition != "hold" { words += " --on-even-partition \(onEvenPartition)" }
        if bootDelay != 1000 { words += " --boot-delay \(bootDelay)" }
        if lateWrites != 0 { words += " --late-writes \(lateWrites)" }
        if !weights.isEmpty { words += " --weights \(weights)" }
        if gate { words += " --gate" }
        if keepLimits { words += " --keep-limits" }
        return words + set.map { " --set '\($0)'" }.joined() + hostSet.map { " --host-set '\($0)'" }.joined()
    }

    static func ownFolder() throws(LabError) -> String {
        guard let program = FileTree.link("/proc/self/exe"), let slash = program.lastIndex(of: "/") else {
            throw LabError("cannot find this program's folder: use --binaries")
        }
        return String(program[..<slash])
    }
}

/// Runs a command's body.
///
/// On a lab error, prints it and exits with status 2.
func orExplain(_ body: () throws(LabError) -> Void) throws {
    do {
        try body()
    } catch {
        Terminal.complain("holdfast-lab: \(error)")
        throw ExitCode(2)
    }
}
