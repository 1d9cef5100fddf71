/// Asks how a Ceph pool keeps its copies, and proves that the user may blocklist a client.
package struct CephPoolSurvey: CephRequest {
    package struct Answer: Codable, Sendable {
        /// How many copies the pool keeps.
        package var size: Int
        /// With fewer copies than this, the pool serves nothing.
        package var minSize: Int
        /// `osd_heartbeat_grace` in seconds, as clients see it.
        package var graceSeconds: Int
        /// The IP addresses of all OSDs.
        package var osdAddresses: [String]

        package init(size: Int, minSize: Int, graceSeconds: Int, osdAddresses: [String]) {
            (self.size, self.minSize) = (size, minSize)
            (self.graceSeconds, self.osdAddresses) = (graceSeconds, osdAddresses)
        }
    }

    package static let name = "survey-pool"
    /// Ceph's default of `osd_heartbeat_grace`.
    package static let usualGraceSeconds = 20
    package var login: CephLogin
    package var pool: String

    package init(login: CephLogin, pool: String) { (self.login, self.pool) = (login, pool) }
}
