import Glibc
import LabPlatform

/// Removes everything that a lab left on this machine, even after a crash.
///
/// The cleanup is safe to repeat.
package enum LabCleanup {
    /// Removes a plan's mounts, namespaces and cgroups, but not its directory.
    static func remove(_ plan: LabPlan) {
        if let cgroup = plan.cgroup { removeGroup(cgroup) }
        LoopDevices.detach(below: plan.directory)
        detachMounts(below: plan.directory)
        Topology.removeAll(prefix: NetworkPlan(plan).namespacePrefix)
        FileTree.remove(LabPaths(root: plan.directory).control)
    }

    /// Kills every process of a lab and removes the lab, including its directory unless `keepsDirectory` is
    /// set.
    package static func sweep(directory: String, keepsDirectory: Bool) {
        if let plan = (try? LabPlan.load(directory: directory)) ?? usualPlan(of: directory) {
            if let cgroup = plan.cgroup {
                FileTree.poke(cgroup + "/cgroup.kill", "1")
                // A process cannot exit while its request hangs in a disk service. Killing the service frees
                // it.
                for _ in 0..<300 where isPopulated(cgroup) { LabPoller.wait(for: 10) }
            }
            endMarked(directory: directory)
            remove(plan)
        }
        if !keepsDirectory { FileTree.removeAll(directory) }
    }

    /// Reconstructs the plan of a lab whose directory is gone; nil if this is not a default lab directory.
    private static func usualPlan(of directory: String) -> LabPlan? {
        guard let id = directory.split(separator: "/").last.map(String.init), Processes.isRoot,
            directory == LabPlan.usualDirectory(id: id)
        else { return nil }
        var plan = LabPlan(id: id, binaries: "")
        plan.cgroup = try? LabCgroup.directory(id: id)
        return plan
    }

    private static func isPopulated(_ cgroup: String) -> Bool {
        FileTree.text(cgroup + "/cgroup.events")?.contains("populated 1") ?? false
    }

    /// Removes the cgroup and its descendants.
    private static func removeGroup(_ cgroup: String) {
        guard FileTree.exists(cgroup) else { return }
        for directory in FileTree.directories(below: cgroup) { FileTree.removeDirectory(directory) }
    }

    private static func detachMounts(below directory: String) {
        let text = FileTree.text("/proc/self/mounts") ?? ""
        let mounts = text.split(separator: "\n").compactMap { $0.split(separator: " ").dropFirst().first }
            .map(String.init)
        for mount in mounts.reversed() where mount.hasPrefix(directory + "/") {
            if !Namespaces.detach(mount) {
                _ = try? Processes.run("/usr/bin/fusermount3", ["-u", "-z", mount])
            }
        }
    }

    /// Kills the processes that name the lab's directory in their arguments.
    ///
    /// The supervisor is in none of its cgroups.
    private static func endMarked(directory: String) {
        let own = Processes.ownPid
        for pid in FileTree.names(in: "/proc").compactMap({ Int32($0) }) where pid != own && pid > 1 {
            let words = FileTree.text("/proc/\(pid)/cmdline")?.split(separator: "\0").map(String.init) ?? []
            let program = words.first?.split(separator: "/").last ?? ""
            let isBench =
                (program == "holdfast-lab-host" || program == "holdfast-lab-guest")
                && words.dropFirst(2).contains { $0 == directory || $0.hasPrefix(directory + "/") }
            if isBench { Processes.end(pid) }
        }
    }
}
