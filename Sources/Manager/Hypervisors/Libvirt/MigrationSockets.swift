import FoundationEssentials
import LinuxPlatform
import PoolModel

/// Closes the TCP connections through which an emulator migrates, with iproute2's `ss`.
///
/// A source that loses them gives the migration up. That is safe, except in post-copy. Every call may block.
struct MigrationSockets: Sendable {
    let pid: Int32
    /// The address of the destination's libvirtd.
    let destination: String?
    /// As in `DomainXML.diskServers`; their connections stay.
    let diskServers: [String]
    let hasNetworkDisk: Bool

    private struct Connection {
        let own: String
        let peer: String
        let hasUnsentData: Bool
    }

    /// Returns the peers of the connections that were closed.
    func close() -> [String] {
        let host = destination.flatMap { URL(string: $0)?.host() }
        var found = host.map { connections(["dst", $0.contains(":") ? "[\($0)]" : $0]) } ?? []
        // Fall back on stalled connections: the memory can travel to another address of the destination.
        if found.isEmpty, !hasNetworkDisk { found = connections([]).filter(\.hasUnsentData) }
        return found.filter { !ss(["-K", "src", $0.own, "dst", $0.peer]).isEmpty }.map(\.peer)
    }

    private func connections(_ filter: [String]) -> [Connection] {
        let own = Set(OpenFile.all(of: pid).map(\.path))
        let ports = diskServers.flatMap { $0.split(separator: " ") }.compactMap {
            $0.split(separator: ":").last
        }
        return ss(["-e"] + filter).compactMap { line in
            // State, unread bytes, unsent bytes, both addresses, and details such as `ino:4711`.
            let words = line.split(separator: " ")
            guard words.count > 5, let inode = words.first(where: { $0.hasPrefix("ino:") })?.dropFirst(4),
                own.contains("socket:[\(inode)]"), !ports.contains(where: { words[4].hasSuffix(":\($0)") })
            else { return nil }
            // Spare the ports of Ceph's OSDs, which a host of the pool may run and no definition names.
            let port = words[4].split(separator: ":").last.flatMap { Int($0) } ?? 0
            guard !hasNetworkDisk || !(6800...7568).contains(port) else { return nil }
            return Connection(own: String(words[3]), peer: String(words[4]), hasUnsentData: words[2] != "0")
        }
    }

    private func ss(_ words: [String]) -> [Substring] {
        guard let program = HostProbe.program("ss"),
            let run = try? ProgramRun(program, ["-Htn"] + words, deadline: BootClock().now() + .seconds(5))
        else { return [] }
        return run.output.split(separator: "\n")
    }
}
