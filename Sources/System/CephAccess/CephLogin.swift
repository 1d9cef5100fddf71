/// How to reach a Ceph cluster, and as whom.
///
/// The login may hold a key, so it reaches `holdfast-ceph` on standard input and is never logged.
package struct CephLogin: Codable, Hashable, Sendable {
    /// The cephx user, without `client.`.
    package var user: String
    /// The path of ceph.conf; nil for Ceph's own search, which may find nothing if `monitors` are given.
    package var configuration: String?
    /// The monitors, each as `host` or `host:port`; empty for those of ceph.conf.
    package var monitors: [String]
    /// The user's key in base64; nil for the keyring that Ceph finds.
    package var key: String?

    /// The user that Ceph's manual creates for libvirt.
    package static let usualUser = "libvirt"

    package init(
        user: String = usualUser,
        configuration: String? = nil,
        monitors: [String] = [],
        key: String? = nil
    ) {
        (self.user, self.configuration, self.monitors, self.key) = (user, configuration, monitors, key)
    }
}
