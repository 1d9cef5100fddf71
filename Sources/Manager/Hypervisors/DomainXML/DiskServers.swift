import ManagerAPI

/// Writes the servers of network storage as a `DiskPlace`, for hosts to probe.
package enum DiskServers {
    /// By protocol or type of storage pool.
    ///
    /// A Ceph monitor may listen on either of its ports.
    private static let usualPorts: [String: [UInt16]] = [
        "iscsi": [3260], "iscsi-direct": [3260], "nbd": [10809], "rbd": [3300, 6789], "gluster": [24007],
        "sheepdog": [7000], "vxhs": [9999], "nfs": [2049], "ssh": [22], "http": [80], "https": [443],
        "ftp": [21], "ftps": [990],
    ]

    /// The servers in what `virsh pool-dumpxml` shows.
    package static func text(ofPool pool: XMLTree) -> String? {
        text(pool.attributes["type"], pool["source"])
    }

    /// Nil unless all servers use TCP, because a disk may work through one that cannot be probed.
    static func text(_ kind: String?, _ source: XMLTree?) -> String? {
        guard let kind, let usual = usualPorts[kind] else { return nil }
        var servers: [DiskPlace.Server] = []
        for host in source?.all("host").map(\.attributes) ?? [] {
            guard let name = host["name"], host["transport", default: "tcp"] == "tcp" else { return nil }
            let port = host["port"].flatMap { UInt16($0) } ?? 0
            servers += (port > 0 ? [port] : usual).map { DiskPlace.Server(host: name, port: $0) }
        }
        return servers.isEmpty
            ? nil : (kind == "rbd" ? DiskPlace.ceph(servers) : .network(servers)).description
    }
}
