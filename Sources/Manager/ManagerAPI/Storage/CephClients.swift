/// How an emulator logs in to a Ceph cluster; it holds no key.
package struct CephAccount: Codable, Hashable, Sendable {
    /// `HOST` or `HOST:PORT`; empty if ceph.conf names them.
    package var monitors: [String] = []
    /// The path of a ceph.conf; nil for Ceph's own search.
    package var configuration: String?
    /// The cephx user, without `client.`; nil if the disk names none.
    package var user: String?
    /// The hypervisor's secret with the key, named as in `GuestNeeds.secrets`.
    package var secret: String?

    package init() {}
}

/// The connections of emulators to one Ceph cluster.
package struct CephClients: Codable, Hashable, Sendable {
    package var account: CephAccount
    /// Sorted, each as `IP:0/NONCE`; no other process, and no later boot, gets the same address.
    package var addresses: [String]

    package init(account: CephAccount, addresses: [String]) {
        self.account = account
        self.addresses = addresses.sorted()
    }

    /// One value for each account, in the order of their addresses.
    package static func merged(_ all: [CephClients]) -> [CephClients] {
        Dictionary(grouping: all, by: \.account)
            .map { CephClients(account: $0, addresses: $1.flatMap(\.addresses)) }
            .sorted { $0.addresses.lexicographicallyPrecedes($1.addresses) }
    }

    /// The `IP` of `IP:PORT/NONCE`; an IPv6 address keeps its brackets.
    package static func ip(of address: String) -> String {
        String(address[..<(address.lastIndex(of: ":") ?? address.endIndex)])
    }
}

/// The Ceph clients that a VM's last run has left behind (decision 0196).
///
/// Ceph lists a dead client as a watcher of its image for 30 s, and nobody gets its lock meanwhile.
package struct FormerClients: Hashable, Sendable {
    /// The clients whose emulator is proved gone, and which are therefore blocklisted.
    package var ended: [String] = []
    /// The IP address of a host that was certified dead before it had recorded its Ceph clients.
    ///
    /// Its clients are not blocklisted, because that could hit its next boot.
    package var deadHostIP: String?

    package init() {}

    /// The watchers of an image that may still write, and therefore forbid a start.
    package func strangers(among watchers: [String]) -> [String] {
        watchers.filter { !ended.contains($0) && CephClients.ip(of: $0) != deadHostIP }
    }
}
