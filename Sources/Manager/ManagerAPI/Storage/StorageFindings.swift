package import DaemonAPI

/// What `pool check` says about the storage below a VM's disks.
package enum StorageFindings {
    /// The shortest NFS lease that gets no warning; it outlasts a spanning-tree change and a moved cable.
    private static let shortestLeaseSeconds = 60

    /// The weak spots of `disks`, the VM's `GuestNeeds.storages`; `facts` are those of each host, by name.
    package static func about(_ vm: String, disks: [String], facts: [String: HostFacts]) -> [Condition] {
        let risk = "no host can start the VM while that one is down; name all with 'virsh edit'"
        let monitors = disks.compactMap(soleMonitor).map {
            "a disk names only the Ceph monitor \($0), so \(risk)"
        }
        let mounts = about(disks: disks, mounts: facts.compactMapValues(\.nfsMounts))
        return monitors.map { Condition(.vmObstacle, .vm(vm), ["reason": $0]) }
            + mounts.map { Condition(.nfsMount, .vm(vm), ["reason": $0]) }
    }

    /// The address in an entry of `GuestNeeds.storages` that has one Ceph monitor only.
    package static func soleMonitor(_ storage: String) -> String? {
        guard case .ceph(let monitors) = DiskPlace(storage) else { return nil }
        return Set(monitors.map(\.host)).count == 1 ? monitors[0].host : nil
    }

    /// One sentence for each weakness; `mounts` holds each host's NFS mounts, by its name.
    package static func about(disks: [String], mounts: [String: [NFSMount]]) -> [String] {
        var hostsByText: [String: Set<String>] = [:]
        for (host, own) in mounts {
            for disk in disks {
                guard
                    let mount = own.filter({ $0.holds(disk) }).max(by: {
                        $0.directory.count < $1.directory.count
                    })
                else { continue }
                let isShared = mounts.contains { $0 != host && $1.contains { $0.sharesClient(with: mount) } }
                guard let text = weakness(of: mount, isShared: isShared) else { continue }
                hostsByText[text, default: []].insert(host)
            }
        }
        return hostsByText.map { "on \($1.sorted().joined(separator: ", ")), \($0)" }.sorted()
    }

    private static func weakness(of mount: NFSMount, isShared: Bool) -> String? {
        if isShared, let client = mount.client {
            return "the NFS client has the same name, '\(client)': these hosts take each other's locks away."
                + " Give each its own host name, and mount \(mount.directory) again"
        }
        if !mount.version.hasPrefix("4") {
            return
                "\(mount.directory) is mounted with NFSv\(mount.version): Linux's server does not enforce QEMU's"
                + " locks, and no server confirms that it has dropped a dead host's. Mount it with vers=4.1"
        }
        guard mount.client != nil else {
            return
                "\(mount.directory) is not mounted with NFSv4.1 or later, plain TCP and sec=sys: a dead host's locks"
                + " stay until its lease runs out, which can take 105 s"
        }
        guard let lease = mount.leaseSeconds, lease < shortestLeaseSeconds else { return nil }
        return
            "the server of \(mount.directory) has a lease of \(lease) s: a longer outage of the network can cost the"
            + " VM a"
            + " restart. The master frees a dead host's locks itself, so set lease-time (Linux) or Lease_Lifetime"
            + " (nfs-ganesha) as high as the server allows; 300 s outlasts a switch's reboot"
    }
}
