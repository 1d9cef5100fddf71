import DaemonAPI
import LabPlatform
import LabWorld

/// A change of the running pool, in the middle of which a storm's fault strikes.
struct StormChange {
    var change: LabChange
    /// The member that runs its commands.
    var member: Int
    /// The host that the change takes away or brings.
    var subject: Int?
    /// What takes that host out of the liveset first.
    var preparation: LabFault?
    /// From the start of the change to the fault.
    var delaySeconds: Double

    var sentence: String {
        (preparation.map { $0.sentence + "; " } ?? "") + LabFault.change(change, via: member).sentence
    }

    /// Begins the change, and returns when the fault is due.
    func begin(_ drill: LabDrill) throws(LabError) {
        if let preparation, let subject {
            try drill.session.apply(preparation)
            try drill.watch(seconds: 0.5)
            let isOut = try drill.wait(seconds: LabDrill.timeoutSeconds) {
                drill.watch.hardware?.openChanges.isEmpty == true
                    && drill.watch.actingMaster?.status?.liveset.contains("lab\(subject)") == false
            }
            guard isOut else { throw LabError("lab\(subject) is still in the pool: \(preparation.sentence)") }
        }
        try drill.session.apply(.change(change, via: member))
        try drill.watch(seconds: delaySeconds)
    }
}

/// Draws changes of the running pool, each with a fault of one member.
struct StormChanges {
    private var random: StormGenerator
    private let plan: LabPlan
    /// Every step is a change, not one in six.
    private let isConstant: Bool
    private var limitHours = 168

    init(seed: UInt64, plan: LabPlan, isConstant: Bool) {
        // A separate random stream, so that the other faults of a seed do not change.
        random = StormGenerator(seed: seed ^ 0xC4A_46E5)
        (self.plan, self.isConstant) = (plan, isConstant)
    }

    /// The next storm step, or nil to use another kind.
    mutating func next() -> Blow? {
        guard isConstant || Int.random(in: 0..<6, using: &random) == 0 else { return nil }
        var change = self.change()
        change.delaySeconds *= Double.random(in: 0...1, using: &random)
        let victim = (1...plan.hostCount).filter { $0 != change.subject }.randomElement(using: &random) ?? 1
        var deadly: [LabFault] = [
            .powerOff(hosts: [victim]), .reset(hosts: [victim]), .cutStorage(hosts: [victim], failing: false),
        ]
        if plan.mode == .netns { deadly.append(.cutNetwork(hosts: [victim], link: .mgmt)) }
        let harmless: [LabFault] = [
            .kill(hosts: [victim], program: "holdfastd"), .kill(hosts: [victim], program: "holdfast-manager"),
            .stop(hosts: [victim], program: "holdfast-manager", milliseconds: 5000),
        ]
        let fault = (deadly + harmless).randomElement(using: &random) ?? deadly[0]
        return Blow(
            faults: [fault],
            seconds: Double(Int.random(in: 10...250, using: &random)) / 10,
            mayEndOnly: Set([change.subject, deadly.contains(fault) ? victim : nil].compactMap { $0 }),
            change: change
        )
    }

    /// A change with the time that it takes at least.
    private mutating func change() -> StormChange {
        let hosts = Array(1...plan.hostCount).shuffled(using: &random)
        let (member, host) = (hosts[0], hosts[1])
        func one(_ change: LabChange, _ seconds: Double, after preparation: LabFault? = nil) -> StormChange {
            StormChange(change: change, member: member, preparation: preparation, delaySeconds: seconds)
        }
        var changes = [one(.rotateKey, 2), one(.address(host: host, isSpare: true), 0.5)]
        // These restart the daemons. With the profile `fast`, that takes too long on a busy machine.
        if plan.profile != "fast" {
            limitHours = limitHours == 168 ? 167 : 168
            changes += [
                one(.set("policy.storage-loss-limit=\(limitHours)h"), 5),
                one(.set("timing.storage-stall-tolerance=7s"), 15),
            ]
        }
        // While one host is away, two must be left: one for the fault, and one to survive it.
        if plan.hostCount >= 3 {
            let (death, removal) = (LabFault.powerOff(hosts: [host]), LabChange.remove(host: host))
            changes += [
                one(removal, 4), one(removal, 0.4, after: death), one(.replace(host: host), 2, after: death),
                one(.add(host: host), 3, after: .change(removal, via: member)),
            ].map {
                var change = $0
                change.subject = host
                return change
            }
        }
        return changes.randomElement(using: &random) ?? changes[0]
    }
}
