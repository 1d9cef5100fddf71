import LinuxPlatform
package import Mounts

/// The way that writes to a file or device take out of the host.
package enum WritePath: Hashable, Sendable {
    /// The writes stay on the host, in a file system that no other host can mount.
    case local
    /// Through the kernel's network stack, to these servers; Ceph's are not named.
    case network(servers: [String])
    case unknown
}

extension BlockStack {
    /// How writes to the file or device at `path` leave this host; it blocks while that storage hangs.
    ///
    /// `recent` saves reading the mount table, if it has the file's file system.
    package func writePath(of path: String, recent: MountTable? = nil) -> WritePath {
        guard let status = try? FileStatus.of(path) else { return .unknown }
        if status.kind == .block { return writePath(below: status.device) }
        // A subvolume of btrfs has device numbers of its own.
        let isKnown = recent?.mounts.contains { $0.device == status.filesystem } == true
        let table = isKnown ? recent : try? MountTable(proc: proc)
        let fallback = table?.mount(holding: path).flatMap { $0.isLocal ? $0 : nil }
        guard let mount = table?.mounts.last(where: { $0.device == status.filesystem }) ?? fallback else {
            return .unknown
        }
        switch mount.type {
        case "nfs", "nfs4", "cifs", "smb3":
            let isRDMA = mount.options["rdma"] != nil || mount.options["proto"]?.hasPrefix("rdma") == true
            return mount.options["addr"].flatMap { isRDMA ? nil : .network(servers: [$0]) } ?? .unknown
        case "ceph": return .network(servers: [])
        case "ocfs2", "gfs2": return writePath(below: mount.device)
        default: return mount.isLocal && !isOnDRBD(path) ? .local : .unknown
        }
    }

    /// Whether the file system at `path` works without a network.
    package func isLocal(_ path: String) -> Bool {
        guard writePath(of: path) == .local, let device = try? FileStatus.of(path).filesystem else {
            return false
        }
        return !layers(of: device).contains { servers(of: $0) != nil || SmallFile.exists($0 + "/pid") }
    }

    private func writePath(below device: (major: UInt32, minor: UInt32)) -> WritePath {
        let disks = layers(of: device).filter {
            !SmallFile.exists($0 + "/partition") && ((try? Directory.names(in: $0 + "/slaves")) ?? []).isEmpty
        }
        let found = disks.compactMap(servers)
        let isNetwork =
            !disks.isEmpty && found.count == disks.count
            && !isOnDRBD(major: device.major, minor: device.minor)
        return isNetwork ? .network(servers: found.flatMap(\.self)) : .unknown
    }

    /// The servers of a disk of iscsi_tcp, NVMe over TCP or RBD; nil for any other.
    private func servers(of disk: String) -> [String]? {
        func names(_ directory: String, _ prefix: String) -> [String] {
            ((try? Directory.names(in: directory)) ?? []).filter { $0.hasPrefix(prefix) }
        }
        if words(in: disk + "/uevent", between: "\n").contains(where: { $0.hasPrefix("DEVNAME=rbd") }) {
            return []
        }
        // A SCSI device is in HOST/SESSION/TARGET.
        let session = disk + "/device/../.."
        if let host = names(session + "/../scsi_host", "host").first,
            SmallFile.firstLine(of: "\(session)/../scsi_host/\(host)/proc_name") == "iscsi_tcp"
        {
            return names(session, "connection").compactMap {
                SmallFile.firstLine(of: "\(session)/\($0)/iscsi_connection/\($0)/persistent_address")
            }
        }
        let controllers =
            ([disk + "/device"] + names(disk + "/device", "nvme").map { "\(disk)/device/\($0)" })
            .filter { SmallFile.exists($0 + "/transport") }
        guard !controllers.isEmpty,
            controllers.allSatisfy({ SmallFile.firstLine(of: $0 + "/transport") == "tcp" })
        else { return nil }
        return controllers.compactMap { controller in
            words(in: controller + "/address", between: ",").first { $0.hasPrefix("traddr=") }.map {
                String($0.dropFirst(7))
            }
        }
    }
}
