import LabPlatform

/// Where the daemons of a lab's Ceph cluster run.
package enum CephLayout: String, Codable, Sendable, CaseIterable {
    /// Each host runs a monitor, a manager and an OSD, which end with its power.
    case hosts
    /// Three of each run at the switch, where no fault of a host reaches them.
    case separate
}

/// A lab's real Ceph cluster, with cephx, on the network `stor`.
///
/// The cluster's directory is a tmpfs that outlasts the hosts' boots. cluster.py does all that needs a
/// client.
struct LabCeph {
    /// One monitor, one manager and one OSD.
    private struct Node: Encodable {
        var name: String
        var address: String
        var port: Int
    }

    /// What cluster.py reads.
    private struct ScriptInput: Encodable {
        var nodes: [Node]
        var images: [String]
        var imageBytes = GuestRecord.diskBytes
        var disks: String
        var logs: String
    }

    private let plan: LabPlan
    private let nodes: [Node]
    private static let secretUUID = "686f6c64-6661-4374-8000-636570680000"

    /// Returns nil if the lab has no Ceph.
    init?(_ plan: LabPlan) {
        self.plan = plan
        switch plan.ceph {
        case nil: return nil
        case .hosts:
            nodes = (1...plan.hostCount).map {
                Node(name: "lab\($0)", address: NetworkPlan(plan).address($0, on: .stor), port: 3300)
            }
        case .separate:
            let address = NetworkPlan(plan).address(254, on: .stor)
            nodes = (1...3).map { Node(name: "ceph\($0)", address: address, port: 3300 + $0) }
        }
    }

    private var paths: LabPaths { LabPaths(root: plan.directory) }
    private var directory: String { paths.ceph }
    private var images: [String] { plan.guests.map(\.name) }
    /// An OSD cannot start before this file says that the monitors know it.
    private var registered: String { directory + "/registered" }

    private func script(_ verb: String) -> [String] {
        ["/usr/bin/python3", directory + "/cluster.py", verb, directory]
    }

    /// The arguments of ip(8) that run a command at the switch.
    private func atSwitch(_ words: [String]) -> [String] {
        ["netns", "exec", NetworkPlan(plan).switchNamespace] + words
    }

    /// Makes the keys and the daemons' stores, before any host boots.
    func format() throws(LabError) {
        for name in ["ceph-mon", "ceph-mgr", "ceph-osd"] { _ = try Topology.tool(name, package: name) }
        try FileTree.makeDirectory(directory)
        try Processes.run(
            Topology.tool("mount", package: "mount"),
            ["-t", "tmpfs", "-o", "mode=0700", "holdfast-lab-ceph", directory]
        )
        for node in nodes {
            let home = "\(directory)/\(node.name)"
            try FileTree.makeDirectory(home + "/run")
            // BlueStore needs O_DIRECT, which a tmpfs has only since Linux 6.6.
            try LabDirectory.makeDisk(home + "/disk", bytes: 4 << 30)
            try LoopDevices.attach(home + "/disk", as: home + "/device")
        }
        let input = ScriptInput(nodes: nodes, images: images, disks: paths.guestDisks, logs: paths.writeLogs)
        try FileTree.write(LabJSON.pretty(input), to: directory + "/plan.json")
        try FileTree.write(
            String(decoding: PackageResources.cluster_py, as: UTF8.self),
            to: directory + "/cluster.py"
        )
        try Processes.run("/usr/bin/timeout", ["300"] + script("format"))
    }

    /// Waits for the daemons, and makes the pool `rbd` and the guests' images.
    func populate() throws(LabError) {
        try Processes.run(Topology(NetworkPlan(plan)).ip, atSwitch(["timeout", "300"] + script("populate")))
    }

    private func daemons(_ index: Int) -> [HostService] {
        let node = nodes[index].name
        return [("ceph-mon", node), ("ceph-mgr", node), ("ceph-osd", "\(index)")].map { program, id in
            // Ceph tells a daemon's runs apart by their pids, which repeat in a PID namespace.
            // The OSD of Debian 13 finds its plugins by a path that is relative to the root directory.
            let command =
                (program == "ceph-osd" ? "until [ -e '\(registered)' ]; do sleep 0.5; done; " : "")
                + "exec env -C / -u LD_PRELOAD CEPH_USE_RANDOM_NONCE=1 NODE_NAME=\(node) "
                + "\(program) -d -c '\(paths.cephConfiguration)' -i \(id)"
            return HostService(name: program, path: "/bin/sh", arguments: ["-c", command])
        }
    }

    /// The daemons that a host keeps running; `host` counts from 1.
    func services(host: Int) -> [HostService] { plan.ceph == .hosts ? daemons(host - 1) : [] }

    /// The directories that a host sees in Ceph's usual places, by place.
    func mounts(host: Int) -> [String: String] {
        guard plan.ceph == .hosts else { return ["/etc/ceph": directory + "/etc"] }
        let home = "\(directory)/lab\(host)"
        return ["/etc/ceph": directory + "/etc", "/var/lib/ceph": home, "/run/ceph": home + "/run"]
    }

    /// Starts what runs on no host, and returns the names by pid.
    func startAtSwitch(_ topology: Topology) throws(LabError) -> [Int32: String] {
        var services = plan.ceph == .separate ? nodes.indices.flatMap(daemons) : []
        if !images.isEmpty {
            services.append(
                HostService(name: "the reader of the RBD images", path: "env", arguments: script("watch"))
            )
        }
        let log = try LabDescriptor(path: paths.serverLog, flags: OpenFlags.appendToLog)
        var names: [Int32: String] = [:]
        for service in services {
            var start = ProgramStart(topology.ip, atSwitch([service.path] + service.arguments))
            start.cgroupProcesses = plan.cgroup.map { $0 + "/bench/cgroup.procs" }
            names[try Processes.start(start, output: log, errors: log)] = service.name
        }
        return names
    }

    /// Gives a libvirtd that has not started yet the key of `client.libvirt`.
    func writeSecret(in secrets: String) throws(LabError) {
        guard let key = FileTree.text(directory + "/libvirt.key") else {
            throw LabError("cannot read \(directory)/libvirt.key")
        }
        try FileTree.makeDirectory(secrets, mode: 0o700)
        try FileTree.write(key, to: "\(secrets)/\(LabCeph.secretUUID).base64", mode: 0o600)
        try FileTree.write(
            "<secret ephemeral='no' private='no'><uuid>\(LabCeph.secretUUID)</uuid>"
                + "<usage type='ceph'><name>client.libvirt secret</name></usage></secret>\n",
            to: "\(secrets)/\(LabCeph.secretUUID).xml"
        )
    }
}
