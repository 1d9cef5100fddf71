package import DaemonAPI
package import ManagerAPI
package import ManagerCore

extension Problem {
    /// The problem that `alert` reports; nil if it reports an end or a single event.
    package init?(_ alert: PoolAlert, level: AlertLevel) {
        guard let (name, words) = alert.kind.problemWords else { return nil }
        self.init(
            kind: alert.kind.rawValue,
            alertName: name,
            subject: alert.subject,
            level: level,
            title: alert.subject.isEmpty ? words : "\(alert.subject) \(words)",
            sentence: alert.sentence
        )
    }

    /// One problem for each host whose fence agents said *off* while it ran.
    package static func liars(in agents: FenceListReport) -> [Problem] {
        Set(agents.levels.filter { $0.state == .distrusted }.map(\.host)).sorted().map { host in
            Problem(
                kind: "fence-agent-lied",
                alertName: "HoldfastFenceAgentLied",
                subject: host,
                level: .critical,
                title: "A fence agent of \(host) has lied",
                sentence: "a fence agent said that \(host) was off while it ran; see 'holdfast fence list'"
            )
        }
    }
}

extension PoolAlert.Kind {
    /// The problem's name in the runbook and in the shipped rules, and its title after the subject.
    package var problemWords: (alertName: String, title: String)? {
        switch self {
        case .hostLost: ("HoldfastHostLost", "is lost")
        case .hostFenced: ("HoldfastHostFenced", "has fenced itself")
        case .hostStorageLost: ("HoldfastHostStorageLost", "has lost the statefile")
        case .statefileLost: ("HoldfastStatefileLost", "No host reaches the statefile")
        case .vmDown: ("HoldfastVMDown", "is down")
        case .vmTwice: ("HoldfastVMRunsTwice", "runs on two hosts")
        case .vmAtRisk: ("HoldfastVMAtRisk", "would not be restarted")
        case .managerSilent: ("HoldfastManagerSilent", "has a silent manager")
        case .overcommitted: ("HoldfastOvercommitted", "The pool is over-committed")
        case .hostStorageBack, .statefileBack, .masterChanged, .vmBack, .managerBack, .planHolds,
            .planDropped:
            nil
        }
    }
}
