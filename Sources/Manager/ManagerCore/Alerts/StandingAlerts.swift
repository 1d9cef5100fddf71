import DaemonAPI

/// The alerts whose conditions still last, in the order in which they began.
///
/// Not every alert has a counterpart that reports its end. So each is checked against the present state.
struct StandingAlerts: Sendable {
    private(set) var alerts: [PoolAlert] = []

    /// Drops the alerts that are over, then adds `found`.
    ///
    /// So each alert stands for at least one look.
    ///
    /// `lasts` judges the alerts that are not about a lost host.
    mutating func update(
        _ found: [PoolAlert],
        _ status: StatusReport,
        _ record: PoolRecord,
        lasts: (PoolAlert) -> Bool
    ) {
        // Maintenance is how an operator says that a host may stay away.
        let missing = status.hosts.filter {
            ($0.standing != .member || $0.phase == .fenced) && record.maintenance(of: $0.index) == nil
        }
        alerts.removeAll { alert in
            alert.kind.isAboutLoss ? !missing.contains { $0.name == alert.subject } : !lasts(alert)
        }
        for alert in found where alert.kind.isProblem { put(alert) }
        // A host that was lost before this daemon started has no certificate here.
        for host in missing where !host.isInLiveset && host.phase != .left {
            guard let reason = host.removedFor, reason != .left,
                !alerts.contains(where: { $0.kind.isAboutLoss && $0.subject == host.name })
            else { continue }
            put(
                PoolAlert(
                    .hostLost,
                    host.name,
                    "\(host.name) was removed (\(reason.rawValue)) and has not returned"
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

extension EventKind {
    /// It reports a condition that lasts, not its end or a single event.
    var isProblem: Bool { Problem.words[self] != nil }

    fileprivate var isAboutLoss: Bool { self == .hostLost || self == .hostFenced }
}
