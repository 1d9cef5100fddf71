import DaemonAPI
import ManagerAPI
import PoolModel

/// The work on one removed incarnation of a host.
struct PowerOff: Sendable {
    enum Stage {
        /// The next level is tried at this time.
        case waiting(until: MonotonicInstant)
        case switchingOff(FenceLevel, AgentSequence)
        /// The level said *off*; the proof is given when the host has been silent for the network timeout.
        case watching(FenceLevel, saidAt: MonotonicInstant, nextProof: MonotonicInstant)
        /// No further level is tried; the certificate comes by another rule.
        case idle
        case switchingOn(AgentSequence)
        case over
    }

    let number: UInt32
    let removedIn: UInt64
    let begunAt: MonotonicInstant
    var stage = Stage.waiting(until: .distantPast)
    /// How many times a level was tried or passed over.
    var tries = 0
    /// The levels that were told to switch off.
    var asked: Set<String> = []
    /// The level whose *off* was given to the daemon.
    var provedBy: String?

    /// How often each level is tried.
    static let attempts = 3
    /// The pause before the first level is tried again, and before a proof is repeated.
    static let pause = TimeSpan.seconds(1)

    var isOver: Bool { if case .over = stage { true } else { false } }
}

// Switches failed hosts off, and on again.
extension FenceAgentDecider {
    mutating func switchPower(_ incarnations: IncarnationsReport, now: MonotonicInstant) {
        for host in incarnations.hosts where incarnations.leads(at: now) && needsProof(host, incarnations) {
            let former = powerOffs[host.name]
            guard former == nil || former?.isOver == true && former?.removedIn != host.removedIn else {
                continue
            }
            powerOffs[host.name] = PowerOff(number: host.number, removedIn: host.removedIn, begunAt: now)
        }
        for (name, var job) in powerOffs.sorted(by: { $0.key < $1.key }) where !job.isOver {
            advance(&job, of: name, incarnations, now: now)
            powerOffs[name] = job
        }
    }

    private func needsProof(_ host: IncarnationsReport.Host, _ incarnations: IncarnationsReport) -> Bool {
        guard host.name != incarnations.own, !host.isCertified, !spared.contains(host.name) else {
            return false
        }
        return (host.hasFailed || mutation.agentBeforeView && !host.isHeard)
            && levels.contains { $0.host == host.name }
    }

    private mutating func advance(
        _ job: inout PowerOff,
        of name: String,
        _ incarnations: IncarnationsReport,
        now: MonotonicInstant
    ) {
        // Nil once the host has a later incarnation, or has left the host table.
        let host = incarnations.host(named: name).flatMap {
            $0.removedIn == job.removedIn && $0.number == job.number && $0.newestNumber <= job.number
                ? $0 : nil
        }
        let isDead = host?.isCertified ?? true
        let mayAct = incarnations.leads(at: now) && host.map { needsProof($0, incarnations) } == true
        switch job.stage {
        case .waiting, .watching, .idle:
            if isDead {
                switchOn(&job, of: name, now: now)
            } else if case .waiting(let until) = job.stage, mayAct, now >= until {
                tryNextLevel(&job, of: name, now: now)
            } else if let host {
                proveWhenSilent(&job, host, incarnations, now: now)
            }
        case .switchingOff(let level, let sequence):
            // After a certificate, cancel the *off*: it could only hit the host's next boot. Let it finish
            // only if an *on* follows, which must not overtake it.
            guard mayAct || host?.isCertified == true && level.agents.contains(where: \.powersOn) else {
                calls.cancel(sequence.calls)
                job.stage = .waiting(until: now)
                return calls.log(
                    .powerSwitched,
                    name,
                    "\(level.words) had begun to switch \(name) off, and was stopped before it answered."
                        + " If \(name) stays off, switch it on by hand"
                )
            }
            advance(sequence, of: level, &job, now: now)
        case .switchingOn(let sequence) where incarnations.host(named: name)?.isMember == true:
            calls.cancel(sequence.calls)
            job.stage = .over
        case .switchingOn(let sequence): advanceSwitchingOn(sequence, &job, of: name, now: now)
        case .over: break
        }
    }

    private mutating func tryNextLevel(_ job: inout PowerOff, of name: String, now: MonotonicInstant) {
        let own = levels.filter { $0.host == name }
        while job.tries < own.count * PowerOff.attempts {
            let level = own[job.tries % own.count]
            job.tries += 1
            guard trust.trusts(level.id) else { continue }
            job.asked.insert(level.id)
            return advance(AgentSequence([.off, .status], by: level.agents), of: level, &job, now: now)
        }
        job.stage = .idle
    }

    private mutating func advance(
        _ sequence: AgentSequence,
        of level: FenceLevel,
        _ job: inout PowerOff,
        now: MonotonicInstant
    ) {
        var sequence = sequence
        let error: String
        switch sequence.advance(&calls, now: now) {
        case .running:
            job.stage = .switchingOff(level, sequence)
            return
        case .done(let stillOn, _) where stillOn.isEmpty:
            claims[level.id] = OffClaim(number: job.number, saidAt: now)
            var message = "\(level.words) confirmed after \(now - job.begunAt) that \(level.host) is off"
            if trust.isVerified(level.proofID) || mutation.unverifiedAgentBelieved {
                job.stage = .watching(level, saidAt: now, nextProof: now)
            } else {
                // Go on to the next level only if the host has a verified level.
                let own = levels.filter { $0.host == level.host }
                job.stage = own.contains { trust.isVerified($0.proofID) } ? .waiting(until: now) : .idle
                message += "; that is no proof, because 'holdfast fence verify \(level.host)' has not passed"
            }
            return calls.log(.powerSwitched, level.host, message)
        case .done(let stillOn, _): error = "\(stillOn[0].name) says that the power is still on"
        case .failed(let why): error = why
        }
        let count = levels.count { $0.host == level.host }
        job.stage = .waiting(until: job.tries.isMultiple(of: count) ? now + PowerOff.pause : now)
        guard job.tries <= count else { return }
        calls.log(
            .fenceAgentFailed,
            level.host,
            "\(level.words) did not switch \(level.host) off: \(error). Unless another try succeeds, its VMs"
                + " restart when its watchdog must have reset it"
        )
    }

    /// Gives the proof when a round after the agents' *off* shows the host silent for the network timeout.
    private mutating func proveWhenSilent(
        _ job: inout PowerOff,
        _ host: IncarnationsReport.Host,
        _ incarnations: IncarnationsReport,
        now: MonotonicInstant
    ) {
        guard case .watching(let level, let saidAt, let nextProof) = job.stage else { return }
        guard trust.trusts(level.id) else {
            job.stage = .waiting(until: now)
            return
        }
        let silence = incarnations.lastRound - (host.lastSign ?? job.begunAt)
        let isSilent = incarnations.lastRound >= saidAt && silence >= incarnations.networkTimeout
        guard isSilent || mutation.agentBelievedAtOnce, now >= nextProof else { return }
        job.provedBy = level.id
        job.stage = .watching(level, saidAt: saidAt, nextProof: now + PowerOff.pause)
        let proof = ConfirmRemovedOffCommand(host: host.name, removedIn: job.removedIn, by: level.words)
        calls.orders.append(.confirm(proof))
    }

    /// Switches the host on, also with agents that failed, because their *off* may have taken effect.
    private mutating func switchOn(_ job: inout PowerOff, of name: String, now: MonotonicInstant) {
        let asked = levels.filter { job.asked.contains($0.id) && trust.trusts($0.id) }
        let agents = asked.flatMap(\.agents).filter(\.powersOn)
        job.stage = .over
        if !agents.isEmpty { advanceSwitchingOn(AgentSequence([.on], by: agents), &job, of: name, now: now) }
    }

    private mutating func advanceSwitchingOn(
        _ sequence: AgentSequence,
        _ job: inout PowerOff,
        of name: String,
        now: MonotonicInstant
    ) {
        var sequence = sequence
        job.stage = .over
        switch sequence.advance(&calls, now: now) {
        case .running: job.stage = .switchingOn(sequence)
        case .done: calls.log(.powerSwitched, name, "\(name) was switched on again")
        case .failed(let why):
            calls.log(.fenceAgentFailed, name, "\(name) may still be off: \(why). Switch it on by hand")
        }
    }
}
