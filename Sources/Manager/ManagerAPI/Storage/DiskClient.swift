/// One incarnation of a host, as a storage server knows it; the server keeps the host's disk locks for it.
///
/// The core passes these values from the hosts' reports to a `DiskBackend` without reading them.
package enum DiskClient: Hashable, Sendable {
    package struct NFS: Hashable, Sendable {
        package let server: String
        package let port: UInt16
        package let name: String
        package let minorVersion: UInt32
        /// NFSv3: the address that the host used; nil for NFSv4.
        package let source: String?
    }

    case nfs(NFS)
    case ceph(CephClients)

    /// How long an NFSv4 server may keep a dead host's locks.
    ///
    /// The longest measured was 104 s, on Linux nfsd with its default lease.
    package static let lockSeconds: Int64 = 105

    /// The clients of the host that has reported these facts and guests.
    package static func all(_ facts: HostFacts?, _ guests: [RunningGuest]) -> [DiskClient] {
        let mounts = (facts?.nfsMounts ?? []).compactMap { mount -> DiskClient? in
            guard let name = mount.client ?? (mount.ownAddress == nil ? nil : mount.lockName) else {
                return nil
            }
            let minor: UInt32 = mount.version == "4.2" ? 2 : 1
            return .nfs(
                NFS(
                    server: mount.server,
                    port: mount.port,
                    name: name,
                    minorVersion: minor,
                    source: mount.ownAddress
                )
            )
        }
        return mounts + CephClients.merged(guests.flatMap { $0.cephClients ?? [] }).map(DiskClient.ceph)
    }

    /// Whether the host with these facts and guests would lose its disks too if this client were evicted.
    package func isShared(with facts: HostFacts?, _ guests: [RunningGuest]) -> Bool {
        switch self {
        case .nfs(let client):
            (facts?.nfsMounts ?? []).contains {
                client.source == nil
                    ? $0.client == client.name
                    : $0.lockName == client.name || $0.lockName != nil && $0.ownAddress == client.source
            }
        case .ceph(let clients):
            guests.contains { $0.clientAddresses?.contains(where: clients.addresses.contains) == true }
        }
    }

    package var sortKey: String {
        switch self {
        case .nfs(let client): "\(client.server) \(client.name)"
        case .ceph(let clients): clients.addresses.first ?? ""
        }
    }

    /// Says that the client was evicted; "of HOST" follows.
    package var evictionText: String {
        switch self {
        case .nfs(let client):
            "the NFS server \(client.server) \(client.source == nil ? "has dropped" : "was told to drop")"
                + " any locks of '\(client.name)', the client name"
        case .ceph(let clients): "Ceph has blocklisted the RBD clients (\(clients.addresses.count))"
        }
    }

    /// Says what follows if the client of `host` cannot be evicted.
    package func failureText(host: String, reason: String) -> String {
        switch self {
        case .nfs(let client):
            "the NFS server \(client.server) keeps the locks of \(host): \(reason). VMs with disks there start when "
                + (client.source == nil ? "the lease runs out, which can take 105 s" : "\(host) has booted")
        case .ceph:
            "the RBD clients of \(host) are not blocklisted: \(reason). Each start of its VMs tries again;"
                + " if that fails too, the guest's first write can take 30 s"
        }
    }
}

extension RunningGuest {
    /// The addresses by which its storage knows the emulator; nil if it has none, or they are not known yet.
    package var clientAddresses: [String]? { cephClients?.flatMap(\.addresses) }

    /// The guest as the driver lists it.
    package init(_ guest: Guest) {
        self.init(
            name: guest.name,
            orderID: guest.orderID.flatMap { StartOrderID($0) },
            state: guest.state,
            memoryMiB: guest.memoryMiB,
            detail: guest.detail
        )
        address = guest.address
        migration = guest.migration
        migrationBlocker = guest.migrationBlocker
        cephClients = guest.cephClients
        uuid = guest.uuid
        pause = guest.pause
    }
}

extension Inspection {
    /// This host's address as Ceph sees it; nil until the host has checked an RBD disk.
    package var clientIP: String? {
        get { cephIP }
        set { cephIP = newValue }
    }
}
