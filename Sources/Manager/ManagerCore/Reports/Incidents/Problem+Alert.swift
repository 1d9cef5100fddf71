package import DaemonAPI
import Health
import ManagerAPI

extension Problem {
    /// The problem that `alert` reports; nil if it reports an end or a single event.
    package init?(_ alert: PoolAlert) {
        guard let (name, words) = Problem.words[alert.kind],
            let level = AlertLevel(rawValue: alert.level.rawValue)
        else { return nil }
        self.init(
            kind: alert.kind == .condition ? alert.code ?? "" : alert.kind.rawValue,
            alertName: name,
            subject: alert.subject,
            level: level,
            title: alert.subject.isEmpty ? words : "\(alert.subject) \(words)",
            message: alert.condition?.message() ?? alert.message
        )
        remedy = (alert.condition ?? Condition(.hostAbsent, .host(alert.subject))).remedy
        if alert.kind == .condition { title = String(message.prefix(100)) }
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
        .vmUnverified: ("HoldfastVMUnverified", "has no verified standby host"),
        .vmCutOff: ("HoldfastVMCutOff", "has lost its uplink"),
        .ruleBroken: ("HoldfastRuleBroken", "is a broken rule"),
        .managerSilent: ("HoldfastManagerSilent", "has a silent manager"),
        .overcommitted: ("HoldfastOvercommitted", "The pool is over-committed"),
        .cannotFailOver: ("HoldfastCannotFailOver", "This pool cannot fail over"),
        .fenceAgentLied: ("HoldfastFenceAgentLied", "has a fence agent that has lied"),
        .condition: ("HoldfastCriticalCondition", "has a critical condition"),
    ]
}

extension EventKind {
    /// The event reports something that lasts, not its end or a single event.
    var isProblem: Bool { Problem.words[self] != nil }
}
