import LabPlatform

/// Kills every process of one host at once, as a reset does, and no other process.
struct HostStop: Sendable {
    /// Nil in unit tests, which boot no host.
    private let cgroup: String?
    /// The file with the host's `HostBoot`.
    private let bootFile: String

    init(plan: LabPlan, host: String) {
        cgroup = plan.cgroup.map { $0 + "/" + host }
        bootFile = LabPaths(root: plan.directory).host(host).boot
    }

    /// Kills the host without closing its connections, and does not wait for its processes.
    ///
    /// The kernel closes the sockets of a killed process, and a real host that loses its power closes none.
    /// So the host stands still while its links go down.
    func now() {
        guard let cgroup else { return }
        FileTree.poke(cgroup + "/cgroup.freeze", "1")
        if let boot = try? LabJSON.decode(HostBoot.self, from: FileTree.text(bootFile) ?? ""),
            let ip = try? Topology.tool("ip", package: "iproute2")
        {
            _ = try? Processes.run(
                ip,
                ["-n", boot.networkNamespace, "link", "set", "group", "default", "down"]
            )
        }
        FileTree.poke(cgroup + "/cgroup.kill", "1")
        FileTree.poke(cgroup + "/cgroup.freeze", "0")
    }

    /// Whether a process of the host is left.
    var isAnyoneLeft: Bool {
        cgroup.flatMap { FileTree.text($0 + "/cgroup.events") }?.contains("populated 1") ?? false
    }

    /// The processes of the host.
    var processes: [Int32] {
        (cgroup.map { FileTree.directories(below: $0) } ?? []).flatMap { directory in
            FileTree.text(directory + "/cgroup.procs")?.split(separator: "\n").compactMap { Int32($0) } ?? []
        }
    }
}
