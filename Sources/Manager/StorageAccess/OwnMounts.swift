import LinuxPlatform
package import ManagerAPI

/// This host's NFS mounts, from the kernel's tables, so that a hung server cannot block a caller.
package enum OwnMounts {
    /// What makes this host's client name unique; nil if nothing is set.
    private static var identifier: String? {
        [
            "/sys/fs/nfs/net/nfs_client/identifier", "/sys/module/nfs/parameters/nfs4_unique_id",
        ]
        .compactMap { SmallFile.firstLine(of: $0) }.first { !$0.isEmpty && $0 != "(null)" }
    }

    /// Nil if it has none.
    package static func read() -> [NFSMount]? {
        let mountTable = table("mountinfo")
        // An idle manager asks again and again, and most hosts have no such mount to parse.
        let words = Array(mountTable.utf8).lazy.split(separator: UInt8(ascii: " "))
        guard words.contains(where: { $0.starts(with: "nfs".utf8) }),
            let name = SmallFile.firstLine(of: "/proc/sys/kernel/hostname")
        else { return nil }
        let mounts = MountTable.nfsMounts(in: mountTable, hostName: name, identifier: identifier)
        guard !mounts.isEmpty else { return nil }
        let leases = MountTable.leases(in: table("mountstats"))
        return mounts.map { mount in
            var mount = mount
            mount.leaseSeconds = leases[mount.folder]
            if mount.lockName != nil, let server = SocketAddress(mount.server, defaultPort: mount.port) {
                mount.ownAddress = server.family == 4 ? server.routeSource?.host : nil
            }
            return mount
        }
    }

    private static func table(_ name: String) -> String {
        let path = "/proc/self/" + name
        let bytes = (try? SmallFile.read(path)) ?? (try? SmallFile.read(path, limit: 1 << 22))
        return String(decoding: bytes ?? [], as: UTF8.self)
    }
}
