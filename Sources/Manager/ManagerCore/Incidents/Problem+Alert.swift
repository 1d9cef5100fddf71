package import DaemonAPI
package import ManagerAPI

extension Problem {
    /// The problem that `alert` reports; nil if it reports an end or a single event.
    package init?(_ alert: PoolAlert) {
        guard let (name, words) = Problem.words[alert.kind],
            let level = AlertLevel(rawValue: alert.level.rawValue)
        else { return nil }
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

    /// The kinds of alerts that are problems: the name in the runbook and the shipped rules, and the title.
    package static let words: [EventKind: (alertName: String, title: String)] = [
        .hostLost: ("HoldfastHostLost", "is lost"),
        .hostFenced: ("HoldfastHostFenced", "has fenced itself"),
        .hostStorageLost: ("HoldfastHostStorageLost", "has lost the statefile"),
        .statefileLost: ("HoldfastStatefileLost", "No host reaches the statefile"),
        .vmDown: ("HoldfastVMDown", "is down"),
        .vmTwice: ("HoldfastVMRunsTwice", "runs on two hosts"),
        .vmAtRisk: ("HoldfastVMAtRisk", "would not be restarted"),
        .vmCutOff: ("HoldfastVMCutOff", "has lost its uplink"),
        .ruleBroken: ("HoldfastRuleBroken", "is a broken rule"),
        .managerSilent: ("HoldfastManagerSilent", "has a silent manager"),
        .overcommitted: ("HoldfastOvercommitted", "The pool is over-committed"),
        .cannotFailOver: ("HoldfastCannotFailOver", "This pool cannot fail over"),
    ]
}
