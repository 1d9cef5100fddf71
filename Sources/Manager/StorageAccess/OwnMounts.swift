import LinuxPlatform
package import ManagerAPI
package import Mounts

/// This host's NFS mounts, from the kernel's tables, so that a hung server cannot block a caller.
package enum OwnMounts {
    /// The most mounts that a host reports, because its record area is small.
    private static let limit = 32

    /// What makes this host's client name unique; nil if nothing is set.
    private static var identifier: String? {
        [
            "/sys/fs/nfs/net/nfs_client/identifier", "/sys/module/nfs/parameters/nfs4_unique_id",
        ]
        .compactMap { SmallFile.firstLine(of: $0) }.first { !$0.isEmpty && $0 != "(null)" }
    }

    /// Nil if the host has none.
    package static func read() -> [NFSMount]? {
        guard let table = try? MountTable(), let name = SmallFile.firstLine(of: "/proc/sys/kernel/hostname")
        else { return nil }
        let mounts = nfsMounts(in: table, hostName: name, identifier: identifier)
        guard !mounts.isEmpty else { return nil }
        let leases = leases(in: (try? MountTable.text(of: "/proc/self/mountstats")) ?? "")
        return mounts.map { mount in
            var mount = mount
            mount.leaseSeconds = leases[mount.directory]
            if mount.lockName != nil, let server = SocketAddress(mount.server, defaultPort: mount.port) {
                mount.ownAddress = server.family == 4 ? server.routeSource?.host : nil
            }
            return mount
        }
    }

    /// The NFS mounts, with the client names that Linux derives from `hostName` and `identifier`.
    package static func nfsMounts(in table: MountTable, hostName: String, identifier: String?) -> [NFSMount] {
        let mounts = table.mounts.compactMap { line -> NFSMount? in
            let options = line.options
            guard ["nfs", "nfs4"].contains(line.type), let server = options["addr"],
                let version = options["vers"]
            else { return nil }
            var mount = NFSMount(directory: line.directory, server: server, version: version)
            if let port = options["port"].flatMap({ UInt16($0) }), port != 0 { mount.port = port }
            let isPlain = options["sec"] == "sys" && ["tcp", "tcp6"].contains(options["proto"])
            if ["4.1", "4.2"].contains(version), isPlain, options["xprtsec"] ?? "none" == "none" {
                mount.client = "Linux NFSv\(version) " + (identifier.map { $0 + "/" } ?? "") + hostName
            }
            if version == "3", !["posix", "all"].contains(options["local_lock"]) {
                mount.lockName = hostName
            }
            return mount
        }
        return Array(mounts.prefix(limit))
    }

    /// The lease of each NFSv4 mount point in seconds, from the text of `/proc/self/mountstats`.
    ///
    /// libmount does not read that file.
    package static func leases(in text: String) -> [String: Int] {
        var (leases, directory) = ([String: Int](), "")
        for line in text.split(separator: "\n") {
            if line.hasPrefix("device ") {
                directory = line.split(separator: " ").dropFirst(4).first.map(unescaped) ?? ""
            } else if line.hasPrefix("\tnfsv4:") {
                let field = line.split(separator: ",").first { $0.hasPrefix("lease_time=") }
                leases[directory] = field.flatMap { Int($0.dropFirst("lease_time=".count)) }
            }
        }
        return leases
    }

    /// Decodes the three octal digits that the kernel writes for a space, tab, newline or backslash.
    private static func unescaped(_ word: Substring) -> String {
        let parts = word.split(separator: "\\", omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(String(parts[0])) { text, part in
            let code = UInt8(part.prefix(3), radix: 8) ?? UInt8(ascii: "?")
            return text + String(Unicode.Scalar(code)) + part.dropFirst(3)
        }
    }
}
