package import DaemonAPI
package import ManagerAPI
package import PoolModel

/// Decides when fence agents run, and when their *off* becomes a proof of death ([DEAD-4]).
///
/// Every host has such a decider. All of them check the agents; only the master switches power. Nothing waits
/// for the decider: without its proof, a host is certified dead by time.
package struct FenceAgentDecider: Sendable {
    package enum Event: Sendable {
        /// The daemon's answer of this moment; calls start only on this event.
        case incarnationsSeen(IncarnationsReport)
        case callEnded(Int, AgentAnswer)
        /// Another host's report, or this host's own file.
        case trustSeen(AgentTrust)
        /// The operator asked for a check.
        case testAsked(host: String, trustsAgain: Bool)
        case verificationAsked(host: String, level: Int)
        /// The hosts that are emptied for a verification, by any host; the master leaves their power alone.
        case sparing(Set<String>)
    }

    let levels: [FenceLevel]
    let checkInterval: TimeSpan
    let mutation: Mutation
    /// Which agents are distrusted or verified; the shell keeps this on disk and reports it to the other
    /// hosts.
    package internal(set) var trust = AgentTrust()
    var calls = AgentCalls()
    /// By host.
    var powerOffs: [String: PowerOff] = [:]
    /// By the level's id.
    var health: [String: LevelHealth] = [:]
    var claims: [String: OffClaim] = [:]
    var check: LevelCheck?
    var verification: Verification?
    var spared: Set<String> = []

    package init(
        agents: [FenceAgent],
        machines: [String: String] = [:],
        checkInterval: TimeSpan,
        mutation: Mutation = Mutation()
    ) {
        levels = FenceLevel.all(of: agents, machines: machines)
        self.checkInterval = checkInterval
        self.mutation = mutation
    }

    package mutating func step(_ event: Event, now: MonotonicInstant, into orders: inout [AgentOrder]) {
        switch event {
        case .incarnationsSeen(let incarnations):
            judgeClaims(incarnations)
            switchPower(incarnations, now: now)
            checkAgents(incarnations, now: now)
            verify(incarnations, now: now)
        case .callEnded(let id, let answer): calls.ended(id, answer, now: now)
        case .trustSeen(let other): trust.merge(other, about: levels.flatMap { [$0.id, $0.proofID] })
        case .verificationAsked(let host, let number):
            guard verification == nil,
                let level = levels.first(where: { $0.host == host && $0.number == number })
            else { break }
            verification = Verification(level)
            health[level.id, default: LevelHealth()].verificationError = nil
        case .sparing(let hosts): spared = hosts
        case .testAsked(let host, let trustsAgain):
            for level in levels where level.host == host {
                health[level.id, default: LevelHealth()].request = trustsAgain ? .checkAndTrust : .check
            }
        }
        orders += calls.orders
        calls.orders = []
    }

    /// Whether the decider waits for the daemon's next answers, so that the shell should ask often.
    package var isBusy: Bool {
        powerOffs.values.contains { !$0.isOver } || health.values.contains { $0.awaitsVerdict }
            || verification != nil
    }

    /// The hosts with a level of agents that has lied, by name.
    var hostsWithLiars: [String] { Set(levels.filter { !trust.trusts($0.id) }.map { $0.host }).sorted() }

    package func report(now: MonotonicInstant) -> FenceListReport {
        FenceListReport(
            levels: levels.map { level in
                let health = health[level.id] ?? LevelHealth()
                var row = FenceListReport.Level(
                    host: level.host,
                    level: level.number,
                    agents: level.agents.map(\.name)
                )
                row.power = health.power
                row.error = health.error
                row.state = health.error != nil ? .failing : health.checkedAt == nil ? .untested : .working
                if !trust.trusts(level.id) { row.state = .distrusted }
                row.isBeingChecked = health.request != nil || check?.level == level || health.awaitsVerdict
                row.isVerified = trust.isVerified(level.proofID)
                row.verificationError = health.verificationError
                if verification?.level == level { row.verificationStep = verification?.words }
                row.checkAgeMilliseconds = health.checkedAt.map { (now - $0).inMilliseconds }
                row.answerMilliseconds = health.answerTime?.inMilliseconds
                return row
            }
        )
    }

    /// Distrusts the agents that said *off* about an incarnation that still shows signs.
    private mutating func judgeClaims(_ incarnations: IncarnationsReport) {
        guard !claims.isEmpty else { return }
        for level in levels {
            let host = incarnations.host(named: level.host)
            guard let verdict = claims[level.id]?.judge(host, incarnations) else { continue }
            if verdict != .stands || host?.isMember != true { health[level.id]?.awaitsVerdict = false }
            if verdict != .stands { claims[level.id] = nil }
            guard verdict == .refuted else { continue }
            trust.set(level.id, isTrusted: false)
            trust.set(level.proofID, isVerified: false)
            let harm =
                powerOffs[level.host]?.provedBy == level.id
                ? "The pool believed it, so the VMs of \(level.host) may have run twice: check their disks. "
                : ""
            calls.log(
                .fenceAgentLied,
                level.host,
                "\(level.words) said that \(level.host) is off, but its heartbeats or its writes went on. \(harm)"
                    + "No host uses these agents any more. Correct their settings, or repair the device and run"
                    + " 'holdfast fence test \(level.host) --trust'"
            )
        }
    }
}
