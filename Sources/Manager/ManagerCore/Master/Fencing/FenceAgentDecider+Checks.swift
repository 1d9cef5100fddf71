import DaemonAPI
import ManagerAPI
import PoolModel

/// What this host knows about one level of agents.
struct LevelHealth: Sendable {
    enum Request { case check, checkAndTrust }

    var request: Request?
    var dueAt: MonotonicInstant?
    var checkedAt: MonotonicInstant?
    var power: String?
    var answerTime: TimeSpan?
    var error: String?
    /// Failed checks in a row.
    var failures = 0
    var isAlerted = false
    /// The agents said *off* about a member, whose next signs or removal will show whether that is true.
    var awaitsVerdict = false
    var verificationError: String?
}

/// The check that runs; there is one at a time.
struct LevelCheck: Sendable {
    let level: FenceLevel
    /// The incarnation that was a member when the check began; nil if the host was no member.
    let member: UInt32?
    let trustsAgain: Bool
    var sequence: AgentSequence

    /// A first failure is checked again this soon, and only the second one is alerted.
    static let secondLook = TimeSpan.seconds(30)
}

// Checks the agents before they are needed, without switching anything.
extension FenceAgentDecider {
    mutating func checkAgents(_ incarnations: IncarnationsReport, now: MonotonicInstant) {
        advanceCheck(incarnations, now: now)
        if check == nil, let level = nextToCheck(incarnations, now: now) {
            let host = incarnations.host(named: level.host)
            check = LevelCheck(
                level: level,
                member: host?.isMember == true ? host?.number : nil,
                trustsAgain: health[level.id]?.request == .checkAndTrust,
                sequence: AgentSequence(host == nil ? [] : [.metadata, .monitor, .status], by: level.agents)
            )
            health[level.id]?.request = nil
            advanceCheck(incarnations, now: now)
        }
        guard health.values.contains(where: { $0.error != nil || $0.isAlerted }) else { return }
        for level in levels where speaks(about: level.host, incarnations) { alert(level) }
    }

    private mutating func nextToCheck(_ incarnations: IncarnationsReport, now: MonotonicInstant)
        -> FenceLevel?
    {
        let isAnyDue = health.values.contains { $0.request != nil || now >= $0.dueAt ?? now }
        guard isAnyDue || health.count < levels.count else { return nil }
        if let asked = levels.first(where: { health[$0.id]?.request != nil }) { return asked }
        guard incarnations.isActive, !incarnations.isUnsettled(at: now) else { return nil }
        // Stagger the hosts' first checks, because a management board allows only a few sessions.
        let first = now + .seconds(2) * (incarnations.host(named: incarnations.own)?.row ?? 0)
        for level in levels where health[level.id]?.dueAt == nil {
            health[level.id, default: LevelHealth()].dueAt = first
        }
        return levels.first { level in
            level.host != incarnations.own && trust.trusts(level.id) && !spared.contains(level.host)
                && incarnations.host(named: level.host)?.isMember != false
                && now >= health[level.id]?.dueAt ?? now
        }
    }

    private mutating func advanceCheck(_ incarnations: IncarnationsReport, now: MonotonicInstant) {
        guard var running = check.take() else { return }
        let level = running.level
        var found = health[level.id] ?? LevelHealth()
        found.power = nil
        found.answerTime = nil
        found.error = nil
        switch running.sequence.advance(&calls, now: now) {
        case .running:
            check = running
            return
        case .failed(let why): found.error = why
        case .done where incarnations.host(named: level.host) == nil:
            found.error = "the pool has no host '\(level.host)'; correct 'host' in [[fencing.agent]]"
        case .done(let stillOn, let took):
            let isOn = stillOn.count == level.agents.count
            found.power = isOn ? "on" : stillOn.isEmpty ? "off" : "mixed"
            found.answerTime = took
            guard let number = running.member else { break }
            if isOn {
                if running.trustsAgain { trust.set(level.id, isTrusted: true) }
            } else if stillOn.isEmpty {
                claims[level.id] = OffClaim(number: number, saidAt: now)
                found.awaitsVerdict = true
            } else {
                found.error =
                    "only some agents say on: a power supply is off, or an agent has a wrong outlet"
            }
        }
        found.failures = found.error == nil ? 0 : found.failures + 1
        found.checkedAt = now
        found.dueAt = now + (found.failures == 1 ? min(LevelCheck.secondLook, checkInterval) : checkInterval)
        health[level.id] = found
    }

    /// Whether this host alerts about the agents of `host`.
    ///
    /// The master does so for all other hosts, and another member does so for the master.
    private func speaks(about host: String, _ incarnations: IncarnationsReport) -> Bool {
        let deputy = incarnations.hosts.first { $0.isMember && $0.name != host }?.name
        return incarnations.own == (incarnations.master == host ? deputy : incarnations.master)
    }

    private mutating func alert(_ level: FenceLevel) {
        guard let found = health[level.id] else { return }
        if let error = found.error, found.failures > 1, !found.isAlerted {
            health[level.id]?.isAlerted = true
            calls.log(
                .fenceAgentFailed,
                level.host,
                "\(level.words) does not work: \(error). If \(level.host) fails, its VMs may restart later."
                    + " Repair it, then run 'holdfast fence test \(level.host)'"
            )
        } else if found.error == nil, found.isAlerted, !found.awaitsVerdict, trust.trusts(level.id) {
            health[level.id]?.isAlerted = false
            calls.log(.fenceAgentBack, level.host, "\(level.words) works again")
        }
    }
}
