import LabPlatform

/// Creates a lab's statefile and the hosts' paths to it.
extension Supervisor {
    /// Starts the server or attaches the devices.
    func buildStatefile() throws(LabError) {
        if plan.statefile.hasServer {
            server = try StorageServer(plan: plan, topology: topology)
        }
        if let ceph = LabCeph(plan) { cephProcesses = try ceph.startAtSwitch(topology) }
        if plan.statefile == .block {
            for host in hosts { try LoopDevices.attach(host.paths.statefile, as: host.paths.statefileDevice) }
        }
    }

    /// Sets up a host's side of the path to the server at each boot.
    func connectStorage(of host: LabHost) throws(LabError) {
        guard server != nil else { return }
        try topology.connectStorage(host.index, StorageNetwork(plan: topology.plan))
        // The host's switch port is new and has no rate limit.
        slowed.remove(host.index)
        try treatStoragePaths(besides: host)
    }

    /// Applies the disk services' failures and delays to the paths to the server.
    ///
    /// A powered-off host has no cable, but a booting host has one.
    func treatStoragePaths(besides booting: LabHost? = nil) throws(LabError) {
        guard let server else { return }
        try server.refuse(Set(hosts.filter { $0.storage == .failing }.map(\.index)))
        for host in hosts where isOn(host) || host === booting {
            if case .slow(let milliseconds, _) = host.storage {
                // Choose the rate so that reading all slots, as each round does, takes about this long.
                let bits = Int64(plan.room) * 4096 * 8
                try topology.slowStorage(host.index, bitsPerSecond: bits * 1000 / Int64(max(milliseconds, 1)))
                slowed.insert(host.index)
            } else if slowed.remove(host.index) != nil {
                try topology.slowStorage(host.index, bitsPerSecond: nil)
            }
        }
    }
}
