package import ManagerAPI

/// Decides whether an NFS server can shut this host out of one file, from what the kernel shows.
///
/// Only a lost lock makes Linux refuse further writes. So the guest must hold one at the server.
package struct NFSFenceRule: Sendable {
    /// The text of `/proc/self/mountinfo`.
    package var mountTable: String
    package var hostName: String
    /// What makes this host's client name unique; nil if nothing is set.
    package var identifier: String?
    /// The kernel's parameter `nfs.recover_lost_locks`.
    package var recoversLostLocks = false

    package init(mountTable: String, hostName: String, identifier: String?) {
        (self.mountTable, self.hostName, self.identifier) = (mountTable, hostName, identifier)
    }

    /// The fence of the file `inode` on the file system `device`.
    ///
    /// `openFiles` are the texts in `/proc/PID/fdinfo` of the guest's emulator; `path` is only for messages.
    package func fence(
        of path: String,
        device: (major: UInt32, minor: UInt32),
        inode: UInt64,
        openFiles: [String]
    )
        throws(EarlyStartObstacle) -> DiskFence
    {
        let (mount, client) = try mount(below: path, device: device)
        guard openFiles.contains(where: { NFSFenceRule.showsLock($0, device, inode) }) else {
            throw EarlyStartObstacle("its emulator holds no lock on \(path); remove file.locking=off")
        }
        return .nfs(
            server: mount.server,
            port: mount.port,
            client: client,
            minorVersion: mount.version == "4.2" ? 2 : 1
        )
    }

    /// The mount of the file system `device` and its client name, if a lost lock ends the writes there.
    package func mount(below path: String, device: (major: UInt32, minor: UInt32)) throws(EarlyStartObstacle)
        -> (mount: NFSMount, client: String)
    {
        let line = mountTable.split(separator: "\n").first {
            $0.split(separator: " ").dropFirst(2).first == "\(device.major):\(device.minor)"
        }
        guard let line,
            let mount = MountTable.nfsMounts(in: String(line), hostName: hostName, identifier: identifier)
                .first
        else { throw EarlyStartObstacle("\(path) is not on NFS") }
        guard let client = mount.client else {
            let why = [
                "3": ", where a host writes on without its locks",
                "4.0": ", where no other host can drop its locks",
            ]
            throw EarlyStartObstacle(
                "\(path) is on NFSv\(mount.version)\(why[mount.version] ?? ""); mount \(mount.folder) with"
                    + " vers=4.1 or later, proto=tcp and sec=sys, without TLS"
            )
        }
        let options = line.split { $0 == " " || $0 == "," }
        if let local = ["local_lock=all", "local_lock=posix", "nolock"].first(where: {
            options.contains($0[...])
        }) {
            throw EarlyStartObstacle("\(mount.folder) is mounted with \(local), so the server sees no lock")
        }
        guard !recoversLostLocks else {
            throw EarlyStartObstacle("the kernel would take a lost lock again; set nfs.recover_lost_locks=0")
        }
        return (mount, client)
    }

    /// A lock's line names its file as `MAJOR:MINOR:INODE`, the first two in hex (proc_locks(5)).
    private static func showsLock(_ text: String, _ device: (major: UInt32, minor: UInt32), _ inode: UInt64)
        -> Bool
    {
        text.split(separator: "\n").filter { $0.hasPrefix("lock:") }.flatMap { $0.split(separator: " ") }
            .contains { word in
                let parts = word.split(separator: ":")
                return parts.count == 3 && UInt32(parts[0], radix: 16) == device.major
                    && UInt32(parts[1], radix: 16) == device.minor && UInt64(parts[2]) == inode
            }
    }
}
