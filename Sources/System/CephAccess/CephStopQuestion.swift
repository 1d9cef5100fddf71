/// Asks which OSDs and monitors run on this host, and whether Ceph can do without them now.
package struct CephStopQuestion: CephRequest {
    package struct Daemon: Codable, Sendable {
        /// Such as `osd.1` or `mon.a`.
        package var name: String
        package var isLocal: Bool
        /// An OSD is up, or a monitor is in the quorum.
        package var isUp: Bool

        package init(_ name: String, isLocal: Bool, isUp: Bool) {
            (self.name, self.isLocal, self.isUp) = (name, isLocal, isUp)
        }
    }

    package struct Answer: Codable, Sendable {
        package var monitors: [Daemon] = []
        /// The OSDs, except those that are both down and out.
        package var osds: [Daemon] = []
        /// The states that placement groups are in, such as `active+clean`.
        package var groupStates: [String] = []
        /// `ceph osd ok-to-stop` has said no.
        package var isRefused = false
        /// Why `ceph osd ok-to-stop` gave no verdict.
        package var notChecked: String?

        package init() {}

        package var localDaemons: [String] { (osds + monitors).filter(\.isLocal).map(\.name) }

        /// Why the local daemons must not stop now; nil if nothing is known against it.
        package var obstacle: String? {
            let left = monitors.count { $0.isUp && !$0.isLocal }
            if left * 2 <= monitors.count, monitors.contains(where: { $0.isLocal && $0.isUp }) {
                return "only \(left) of its \(monitors.count) monitors would be left, which is no quorum"
            }
            guard osds.contains(where: { $0.isLocal && $0.isUp }) else { return nil }
            if let down = osds.first(where: { !$0.isLocal && !$0.isUp }) { return "\(down.name) is down" }
            let isRecovered = groupStates.map { $0.split(separator: "+") }.allSatisfy {
                $0.contains("active") && Set($0).isDisjoint(with: ["degraded", "undersized", "stale"])
            }
            guard isRecovered else { return "some placement groups have not recovered yet" }
            return isRefused ? "'ceph osd ok-to-stop' says that placement groups would stop serving" : nil
        }
    }

    package static let name = "ok-to-stop"
    package var login: CephLogin

    package init(login: CephLogin) { self.login = login }
}
