import LabPlatform

/// Formats a lab's statefile with the `holdfast` command, over the first host's path.
struct StatefileFormatting {
    let plan: LabPlan
    /// nil where the hosts have no networks of their own.
    let topology: Topology?

    /// Formats the statefile.
    ///
    /// The first host's cables are connected meanwhile.
    func run(reportsRetry: (String) -> Void = { _ in }) throws(LabError) {
        let place = StatefilePlace(plan: plan, host: 1)
        let key = LabPaths(root: plan.directory).host("lab1").key
        let arguments =
            ["statefile", "format", place.address, "--yes"] + plan.hostNames.flatMap { ["--host", $0] }
            + ["--profile", plan.profile, "--key-file", key] + place.options
        let program = plan.binaries + "/holdfast"
        guard let topology, plan.statefile.hasServer else {
            try Processes.run(program, arguments)
            return
        }
        try topology.connect(1, faults: NetworkFaults())
        defer { topology.disconnect(1) }
        try topology.connectStorage(1, StorageNetwork(plan: topology.plan))
        let command = ["netns", "exec", topology.plan.namespace(1), program] + arguments
        // On a busy machine, a new link may need seconds before it carries packets.
        let deadline = LabClock.now + 60 * LabClock.second
        while true {
            do throws(LabError) {
                try Processes.run(topology.ip, command)
                return
            } catch {
                guard LabClock.now < deadline else { throw error }
                reportsRetry("formatting is tried again: \(error)")
                LabPoller.wait(for: 500)
            }
        }
    }
}
