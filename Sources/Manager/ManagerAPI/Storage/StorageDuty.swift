/// Whether the storage that a host serves, which is Ceph, can do without that host now.
package struct StorageDuty: Codable, Hashable, Sendable {
    /// How a host reaches Ceph to ask.
    package enum Source: Hashable, Sendable {
        case statefile(String)
        case account(CephAccount)

        /// Nil if neither the statefile nor any of these guests is on Ceph.
        package init?(statefile: String, guests: some Sequence<RunningGuest>) {
            if statefile.hasPrefix("rados://") {
                self = .statefile(statefile)
            } else if let account = guests.lazy.compactMap(\.cephClients?.first).first(where: { _ in true })?
                .account
            {
                self = .account(account)
            } else {
                return nil
            }
        }
    }

    package static let service = "Ceph"
    package static let remedy =
        "Guests' disks could hang. Ask again when that is over (see 'ceph status'),"
        + " or use 'holdfast host maintenance on --ignore-storage'"

    /// The host's OSDs and monitors, such as `osd.1` and `mon.a`; empty if Ceph has never said.
    package var daemons: [String] = []
    /// Why `daemons` must not stop now; nil if no reason is known.
    package var obstacle: String?
    /// What could not be asked, and why; nil if Ceph has answered everything.
    package var notChecked: String?

    package init() {}
}

extension HostFacts {
    /// Nil if the pool uses no Ceph, or if this host serves no part of it.
    package var storageDuty: StorageDuty? {
        get { cephDuty }
        set { cephDuty = newValue }
    }
}

/// What a host's kernel shows of its storage; only `HostFacts` and `StorageFindings` read it.
package struct HostStorage: Sendable {
    private let nfsMounts: [NFSMount]?

    package init(nfsMounts: [NFSMount]?) { self.nfsMounts = nfsMounts }

    package func add(to facts: inout HostFacts) { facts.nfsMounts = nfsMounts }
}
