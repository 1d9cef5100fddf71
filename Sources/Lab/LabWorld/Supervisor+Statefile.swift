import LabPlatform

/// The statefile of a lab: made, and reached over real ways where the lab has them.
extension Supervisor {
    /// Starts the server or attaches the devices, and lets the product's own command make the statefile, over
    /// the way that the first host has.
    func buildStatefile() throws(LabError) {
        if plan.statefile.hasServer, let topology {
            server = try StorageServer(plan: plan, topology: topology)
        }
        if plan.statefile == .block {
            for host in hosts { try LoopDevices.attach(host.paths.statefile, as: host.paths.statefileDevice) }
        }
        try StatefileFormatting(plan: plan, topology: topology).run { note("", "lab", $0) }
    }

    /// A host's side of the way to the server, anew with each boot.
    func connectStorage(of host: LabHost) throws(LabError) {
        guard server != nil, let topology else { return }
        try topology.connectStorage(host.index, StorageNetwork(plan: topology.plan))
        // Its cable at the switch is a new one.
        slowed.remove(host.index)
        try treatStoragePaths(besides: host)
    }

    /// Makes the ways to the server fail or be slow as the disk services do.
    ///
    /// A host that is off has no cable; one that just boots has.
    func treatStoragePaths(besides booting: LabHost? = nil) throws(LabError) {
        guard let server, let topology else { return }
        try server.refuse(Set(hosts.filter { $0.storage == .failing }.map(\.index)))
        for host in hosts where isOn(host) || host === booting {
            if case .slow(let milliseconds, _) = host.storage {
                // All slots, which each round reads, take about so long.
                let bits = Int64(plan.hostCount) * 4096 * 8
                try topology.slowStorage(host.index, bitsPerSecond: bits * 1000 / Int64(max(milliseconds, 1)))
                slowed.insert(host.index)
            } else if slowed.remove(host.index) != nil {
                try topology.slowStorage(host.index, bitsPerSecond: nil)
            }
        }
    }
}
