package import CephAccess
package import ManagerAPI

/// A disk or backing image that the emulator opens with librbd.
package struct RBDDisk: Hashable, Sendable {
    package let image: RBDImage
    package let account: CephAccount
    /// As in `DomainDisk`.
    package let identity: String
    package let target: String
    /// No other client may write the disk.
    package let isExclusive: Bool

    /// `pool` gives what `virsh pool-dumpxml` shows; nil for any other kind of disk.
    fileprivate init?(_ layer: DomainDisk, isWritten: Bool, pool: (String) -> XMLTree?) {
        var source = layer.tree["source"]
        var path = source?.attributes["protocol"] == "rbd" ? source?.attributes["name"] : nil
        if let volume = layer.volume, let found = pool(volume.pool), found.attributes["type"] == "rbd" {
            source = found["source"]
            path = source?["name"].map { "\($0.text.trimmed)/\(volume.name)" }
        }
        guard let source, let identity = layer.identity,
            let image = path.flatMap({ RBDImage($0, isWritten: isWritten) })
        else { return nil }
        var account = CephAccount()
        account.monitors = source.all("host").map(\.attributes).compactMap { host in
            let port = host["port"].flatMap { $0 == "0" ? nil : ":\($0)" } ?? ""
            return host["name"].map { ($0.contains(":") ? "[\($0)]" : $0) + port }
        }
        let auth = source["auth"] ?? layer.tree["auth"]
        let secret = auth?["secret"]?.attributes ?? [:]
        account.configuration = source["config"]?.attributes["file"]
        account.user = auth?.attributes["username"]
        account.secret = secret["uuid"]?.lowercased() ?? secret["usage"].map { "ceph \($0)" }
        self.image = image
        self.account = account
        self.identity = identity
        target = layer.target
        isExclusive = isWritten && !layer.isShareable
    }
}

extension DomainXML {
    /// The RBD images without which the domain cannot start; `pool` describes a storage pool of this host.
    package func rbdDisks(pool: (String) -> XMLTree?) -> [RBDDisk] {
        disks.filter { !$0.isOptional }.flatMap { disk in
            disk.layers.enumerated().compactMap {
                RBDDisk($1, isWritten: $0 == 0 && disk.isWritable, pool: pool)
            }
        }
    }
}
