package import ManagerAPI

/// Finds a host's NFS mounts in the text of `/proc/self/mountinfo`.
package enum MountTable {
    /// The most mounts that a host reports, because its record area is small.
    package static let limit = 32

    /// The NFS mounts, with the client names that Linux derives from `hostName` and `identifier`.
    ///
    /// `identifier` is the text that makes the name unique; nil if none is set.
    package static func nfsMounts(in text: String, hostName: String, identifier: String?) -> [NFSMount] {
        let mounts = text.split(separator: "\n").compactMap { line -> NFSMount? in
            let words = line.split(separator: " ")
            guard let dash = words.firstIndex(of: "-"), dash > 4, dash + 3 < words.count,
                ["nfs", "nfs4"].contains(words[dash + 1])
            else { return nil }
            let options = words[dash + 3].split(separator: ",")
            func option(_ name: String) -> String? {
                options.first { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
            }
            guard let server = option("addr"), let version = option("vers") else { return nil }
            var mount = NFSMount(folder: unescaped(words[4]), server: server, version: version)
            if let port = option("port").flatMap({ UInt16($0) }), port != 0 { mount.port = port }
            let isPlain = option("sec") == "sys" && ["tcp", "tcp6"].contains(option("proto"))
            if ["4.1", "4.2"].contains(version), isPlain, option("xprtsec") ?? "none" == "none" {
                mount.client = "Linux NFSv\(version) " + (identifier.map { $0 + "/" } ?? "") + hostName
            }
            if version == "3", !["posix", "all"].contains(option("local_lock")) { mount.lockName = hostName }
            return mount
        }
        return Array(mounts.prefix(limit))
    }

    /// The lease of each NFSv4 mount point in seconds, from the text of `/proc/self/mountstats`.
    package static func leases(in text: String) -> [String: Int] {
        var (leases, folder) = ([String: Int](), "")
        for line in text.split(separator: "\n") {
            if line.hasPrefix("device ") {
                folder = line.split(separator: " ").dropFirst(4).first.map(unescaped) ?? ""
            } else if line.hasPrefix("\tnfsv4:") {
                let field = line.split(separator: ",").first { $0.hasPrefix("lease_time=") }
                leases[folder] = field.flatMap { Int($0.dropFirst("lease_time=".count)) }
            }
        }
        return leases
    }

    /// The kernel writes a space, a tab, a newline and a backslash as three octal digits.
    private static func unescaped(_ word: Substring) -> String {
        let parts = word.split(separator: "\\", omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(String(parts[0])) { text, part in
            let code = UInt8(part.prefix(3), radix: 8) ?? UInt8(ascii: "?")
            return text + String(Unicode.Scalar(code)) + part.dropFirst(3)
        }
    }
}
