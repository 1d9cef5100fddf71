import LabPlatform

/// Kills every process of one host at once, as a reset does, and no other process.
struct HostStop: Sendable {
    /// Nil in unit tests, which boot no host.
    private let cgroup: String?

    init(plan: LabPlan, host: String) { cgroup = plan.cgroup.map { $0 + "/" + host } }

    /// Kills the host, and returns at once.
    func now() {
        if let cgroup { FileTree.poke(cgroup + "/cgroup.kill", "1") }
    }

    /// Whether a process of the host is left.
    var isAnyoneLeft: Bool {
        cgroup.flatMap { FileTree.text($0 + "/cgroup.events") }?.contains("populated 1") ?? false
    }

    /// The processes of the host.
    var processes: [Int32] {
        (cgroup.map { FileTree.folders(below: $0) } ?? []).flatMap { folder in
            FileTree.text(folder + "/cgroup.procs")?.split(separator: "\n").compactMap { Int32($0) } ?? []
        }
    }
}
