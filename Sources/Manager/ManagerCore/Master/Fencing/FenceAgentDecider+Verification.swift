import DaemonAPI
import ManagerAPI
import PoolModel

/// One run of `holdfast fence verify`: the only evidence that agents switch this very host ([DEAD-6]).
struct Verification: Sendable {
    enum Stage {
        case asked
        case checking(AgentSequence)
        case switchingOff(AgentSequence)
        case stayingOff(saidAt: MonotonicInstant)
        case switchingOn(AgentSequence)
        case returning(since: MonotonicInstant)
    }

    let level: FenceLevel
    var stage = Stage.asked
    /// The host as it was just before *off*.
    var before: IncarnationsReport.Host?
    /// Why the verification has failed; the agents are told *on* all the same.
    var failure: String?

    /// How long the host may take to boot; a server's firmware can need many minutes.
    static let bootLimit = TimeSpan.seconds(1800)

    init(_ level: FenceLevel) { self.level = level }

    var words: String {
        switch stage {
        case .asked, .checking: "checking the agents"
        case .switchingOff: "switching \(level.host) off"
        case .stayingOff: "watching that \(level.host) stays off"
        case .switchingOn: "switching \(level.host) on"
        case .returning: "waiting for \(level.host) to boot"
        }
    }
}

extension FenceAgentDecider {
    mutating func verify(_ incarnations: IncarnationsReport, now: MonotonicInstant) {
        guard var run = verification.take() else { return }
        guard let host = incarnations.host(named: run.level.host) else {
            return end(run, "it is not a host of the pool")
        }
        switch run.stage {
        case .asked:
            run.stage = .checking(AgentSequence([.metadata, .status], by: run.level.agents))
        case .checking(var sequence):
            switch sequence.advance(&calls, now: now) {
            case .running: run.stage = .checking(sequence)
            case .failed(let why): return end(run, why)
            case .done(let stillOn, _):
                guard stillOn.count == run.level.agents.count else {
                    return end(run, "an agent calls it off, and it runs")
                }
                guard isFitToWatch(incarnations, now: now), host.isMember, host.isHeard,
                    spared.contains(host.name)
                else {
                    return end(run, "it is not an empty member of an active pool any more")
                }
                run.before = host
                run.stage = .switchingOff(AgentSequence([.off, .status], by: run.level.agents))
            }
        case .switchingOff(var sequence):
            switch sequence.advance(&calls, now: now) {
            case .running: run.stage = .switchingOff(sequence)
            case .failed(let why): switchOn(&run, after: why)
            case .done(let stillOn, _) where stillOn.isEmpty: run.stage = .stayingOff(saidAt: now)
            case .done(let stillOn, _):
                switchOn(&run, after: "\(stillOn[0].name) says that the power is still on")
            }
        case .stayingOff(let saidAt): watchSilence(&run, host, incarnations, saidAt: saidAt, now: now)
        case .switchingOn(var sequence):
            switch sequence.advance(&calls, now: now) {
            case .running: run.stage = .switchingOn(sequence)
            case .failed(let why): return end(run, run.failure ?? "\(why); switch it on by hand")
            case .done where run.failure != nil: return end(run, run.failure)
            case .done: run.stage = .returning(since: now)
            }
        case .returning(let since):
            let isBack = host.number > run.before?.number ?? 0 || mutation.livingHostVerifies
            if host.isMember, isBack { return end(run, verdict(run, host)) }
            guard now - since < Verification.bootLimit else {
                return end(run, "it is not back \(Verification.bootLimit) after it was switched on")
            }
        }
        verification = run
    }

    /// Silence counts only while this host would notice a sign on both channels.
    private func isFitToWatch(_ incarnations: IncarnationsReport, now: MonotonicInstant) -> Bool {
        incarnations.isActive && now - incarnations.lastRound < incarnations.storageTimeout
    }

    private func watchSilence(
        _ run: inout Verification,
        _ host: IncarnationsReport.Host,
        _ incarnations: IncarnationsReport,
        saidAt: MonotonicInstant,
        now: MonotonicInstant
    ) {
        // A sign after the storage timeout refutes *off*; a host that is only cut off lives longer than that.
        if host.lastSign ?? .distantPast > saidAt + incarnations.storageTimeout, !mutation.livingHostVerifies
        {
            switchOn(
                &run,
                after: "the agents said off, and it still runs; they may have switched another machine"
            )
        } else if !isFitToWatch(incarnations, now: now) {
            switchOn(&run, after: "this host lost the statefile, and could not watch it")
        } else if incarnations.lastRound > saidAt + incarnations.certainlyDead {
            switchOn(&run, after: nil)
        }
    }

    private func switchOn(_ run: inout Verification, after failure: String?) {
        run.failure = failure
        run.stage = .switchingOn(AgentSequence([.on], by: run.level.agents))
    }

    /// Why the host's return does not show that it was without power; nil if it does.
    private func verdict(_ run: Verification, _ host: IncarnationsReport.Host) -> String? {
        guard host.boot != run.before?.boot || mutation.livingHostVerifies else {
            return "it is back without a new boot"
        }
        guard host.selfFences ?? 0 > run.before?.selfFences ?? 0, !mutation.selfFenceVerifies else {
            return nil
        }
        return "it has fenced itself, so the agents cut its cables and not its power"
    }

    private mutating func end(_ run: Verification, _ failure: String?) {
        let level = run.level
        health[level.id, default: LevelHealth()].verificationError = failure
        if run.before != nil { trust.set(level.proofID, isVerified: failure == nil) }
        if failure == nil { trust.set(level.id, isTrusted: true) }
        let outcome = failure.map { "is not verified: \($0)" } ?? "is verified: it switches \(level.host) off"
        calls.log(.fenceAgentVerified, level.host, "\(level.words) \(outcome)")
    }
}
