import DaemonAPI
import ManagerAPI

/// The alerts about lost hosts that have not returned, in the order in which they began.
struct LostHosts: Sendable {
    private(set) var alerts: [PoolAlert] = []

    /// Drops the alerts that are over, then adds those among `found`, so that each stands at least once.
    mutating func update(_ found: [PoolAlert], _ status: StatusReport, _ record: PoolRecord) {
        // Ignore hosts in maintenance; the operator has allowed them to stay away.
        let missing = status.hosts.filter {
            ($0.standing != .member || $0.phase == .fenced) && record.maintenance(of: $0.index) == nil
        }
        alerts.removeAll { alert in !missing.contains { $0.name == alert.subject } }
        for alert in found where alert.kind == .hostLost || alert.kind == .hostFenced { put(alert) }
        // Also add hosts that were lost before this daemon started; they have no certificate here.
        for host in missing where !host.isInLiveset && host.phase != .left {
            guard let reason = host.removedFor, reason != .left,
                !alerts.contains(where: { $0.subject == host.name })
            else { continue }
            put(
                PoolAlert(
                    .hostLost,
                    host.name,
                    "\(host.name) \(HostFailure.Cause(fence: nil, removal: reason).words), and has not returned"
                )
            )
        }
    }

    private mutating func put(_ alert: PoolAlert) {
        if let index = alerts.firstIndex(where: { $0.kind == alert.kind && $0.subject == alert.subject }) {
            alerts[index] = alert
        } else {
            alerts.append(alert)
        }
    }
}
