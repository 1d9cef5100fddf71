import Control
import DaemonAPI
import LinuxPlatform
import ManagerAPI
import ManagerCore

/// Takes the order for a drill on this host from another host's report to this host's daemon.
///
/// The daemon decides whether the order is still valid.
struct DrillSender {
    /// The token of the last order that was delivered, by the sender's row.
    private var delivered: [Int: String] = [:]

    /// Delivers a new order, if there is one, and returns the daemon's refusal.
    mutating func deliver(_ view: ManagerView, to daemon: AdminClient) -> DrillRefusal? {
        for (row, payload) in view.core?.payloads ?? [:] {
            guard let order = payload.report.facts?.drill, order.host == view.host,
                delivered[row] != order.token
            else { continue }
            delivered[row] = order.token
            // Two faults at once could stop more than one host. A dead host's last order stays in its report.
            let others = view.core?.payloads.values.compactMap(\.report.facts?.drill) ?? []
            let now = WallClock.secondsSince1970
            if let other = others.first(where: { $0.token != order.token && $0.untilWallSeconds + 30 > now })
            {
                return DrillRefusal(
                    token: order.token,
                    reason: "a drill on \(other.host) was just ordered; wait"
                )
            }
            do throws(AdminClientError) { _ = try daemon.call(order) } catch {
                return DrillRefusal(token: order.token, reason: error.description)
            }
        }
        return nil
    }
}
