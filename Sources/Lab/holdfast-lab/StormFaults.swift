import LabPlatform
import LabWorld

/// A seeded generator that makes storms reproducible: SplitMix64 (Steele, Lea, Flood 2014).
struct StormGenerator: RandomNumberGenerator {
    private var state: UInt64

    init(seed: UInt64) {
        state = seed
    }

    mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var mixed = state
        mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
        return mixed ^ (mixed >> 31)
    }
}

/// One step of a storm: one or two simultaneous faults, and the time until they are repaired.
struct Blow {
    var faults: [LabFault]
    var seconds: Double
    /// The hosts that may be reset, if the faults were chosen as a combination.
    var mayEndOnly: Set<Int>?
    /// The fault and its host, if the storm's caller has played it.
    var name: String?
    /// The change of the pool that is in progress when the faults strike.
    var change: StormChange?

    /// The hosts that this step may stop, at most one of them by fencing.
    ///
    /// Returns nil for two independent faults. The only guarantee then is that no VM runs twice ([LIVE-2]).
    func mayEnd(hostCount: Int) -> Set<Int>? {
        if let mayEndOnly { return mayEndOnly }
        guard faults.count == 1, let fault = faults.first else { return nil }
        switch fault {
        case .powerOff(let hosts), .reset(let hosts), .freeze(let hosts), .suspend(let hosts):
            return Set(hosts)
        case .stallingDeath(let host, _): return [host]
        case .cutStorage(let hosts, _), .slowStorage(let hosts, _, _):
            // Losing the whole array stops no host. With three hosts, one lost path normally stops none
            // either, but the host may lose its lease.
            return hosts.count == hostCount ? [] : Set(hosts)
        case .cutNetwork(let hosts, _), .silenceNetwork(let hosts, _):
            return hosts.count == hostCount ? [] : Set(hosts)
        // Random loss can silence just one link for Tn. Either end may then be removed ([FAULT-2]).
        case .loseFrames: return Set(1...hostCount)
        case .cutOneWay(let from, let to): return [from, to]
        // A server fault affects all hosts alike, so it stops none.
        case .breakServer, .mendServer: return []
        case .loseState(let hosts, _): return Set(hosts)
        case .stop(let hosts, let program, _): return program == "holdfastd" ? Set(hosts) : []
        case .clone, .endClone, .changeTiming, .change: return []
        case .kill, .thaw, .heal, .powerOn, .restoreStorage, .restoreNetwork, .driftClock: return []
        }
    }

    /// Whether the pool may have to wait for the end of a majority lease ([LEASE-Q]).
    ///
    /// It must if a majority falls silent at once, or if a host cannot prove that its former life is over.
    func mayWaitForMajorityLease(hostCount: Int) -> Bool {
        let hidesFormerLife = faults.contains { fault in
            if case .loseState = fault { true } else if case .clone = fault { true } else { false }
        }
        return hidesFormerLife || (mayEnd(hostCount: hostCount)?.count ?? hostCount) * 2 > hostCount
    }

    /// The further time that the pool gets to finish a change, and to take it back.
    var changeSeconds: Double {
        let changesTimes = faults.contains { if case .changeTiming = $0 { true } else { false } }
        return change != nil || changesTimes ? 150 : 0
    }

    var sentence: String {
        name ?? (change.map { $0.sentence + "; meanwhile " } ?? "")
            + faults.map(\.sentence).joined(separator: "; ")
            + ", for \(Timeline.short(seconds))"
    }
}

/// Draws random storm steps.
struct StormFaults {
    private var random: StormGenerator
    private var lives: StormLives
    private var changes: StormChanges
    /// A separate random stream, so that the other faults of a seed do not change.
    private var stalls: StormGenerator
    private let plan: LabPlan

    init(seed: UInt64, plan: LabPlan, onlyChanges: Bool) {
        changes = StormChanges(seed: seed, plan: plan, isConstant: onlyChanges)
        random = StormGenerator(seed: seed)
        lives = StormLives(seed: seed, plan: plan)
        stalls = StormGenerator(seed: seed ^ 0x57A_11ED)
        self.plan = plan
    }

    /// The clock drift of each host for the whole storm.
    mutating func clockRates() -> [LabFault] {
        let most = SkewedClock.mostPartsPerMillion
        return all.map {
            .driftClock(hosts: [$0], partsPerMillion: Int.random(in: -most...most, using: &random))
        }
    }

    /// The next step: usually one fault, sometimes two.
    mutating func next() -> Blow {
        var faults = [fault()]
        if Int.random(in: 0..<8, using: &random) == 0 { faults.append(fault()) }
        // Short faults end before any host reacts. Long faults end after all hosts have reacted.
        let seconds = Double(Int.random(in: 3...180, using: &random)) / 10
        let blow = lives.next() ?? Blow(faults: faults, seconds: seconds)
        let other = stallingDeath() ?? blow
        return changes.next() ?? other
    }

    /// One step in ten, in a pool that must survive it.
    private mutating func stallingDeath() -> Blow? {
        guard plan.survivesStallingDeath, Int.random(in: 0..<10, using: &stalls) == 0 else { return nil }
        let host = Int.random(in: 1...plan.hostCount, using: &stalls)
        let seconds = Int.random(in: 5...110, using: &stalls)
        let fault = plan.stallingDeath(of: host, milliseconds: seconds * 1000, using: &stalls)
        // The host gets its power back before or after its certificate.
        return Blow(faults: [fault], seconds: Double(seconds + Int.random(in: 0...30, using: &stalls)))
    }

    private mutating func host() -> Int { Int.random(in: 1...plan.hostCount, using: &random) }

    private var all: [Int] { Array(1...plan.hostCount) }

    private mutating func fault() -> LabFault {
        // Draw only if there is a server, so that the seeds of other labs keep their faults.
        if plan.statefile.hasServer, Int.random(in: 0..<4, using: &random) == 0 {
            let possible = ServerFault.allCases.filter { $0.isPossible(on: plan.statefile) }
            return .breakServer(possible.randomElement(using: &random) ?? .stopped)
        }
        switch Int.random(in: 0..<20, using: &random) {
        case 0, 1, 2: return .powerOff(hosts: [host()])
        case 3: return .reset(hosts: [host()])
        case 4, 5: return .cutStorage(hosts: [host()], failing: false)
        case 6: return .cutStorage(hosts: [host()], failing: true)
        case 7: return .cutStorage(hosts: all, failing: Bool.random(using: &random))
        case 8:
            return .slowStorage(
                hosts: [host()],
                milliseconds: Int.random(in: 50...900, using: &random),
                jitterMilliseconds: 400
            )
        case 9, 10: return plan.mode == .netns ? .cutNetwork(hosts: [host()], link: .mgmt) : silence([host()])
        case 11: return silence([host()])
        case 12: return plan.mode == .netns ? .cutNetwork(hosts: all, link: .mgmt) : silence(all)
        case 13:
            return .loseFrames(hosts: [host()], link: .mgmt, percent: Int.random(in: 10...80, using: &random))
        case 14: return oneWay()
        case 15, 16: return .freeze(hosts: [host()])
        case 17: return .kill(hosts: [host()], program: "holdfastd")
        case 18: return .kill(hosts: [host()], program: "holdfast-manager")
        default: return .powerOff(hosts: two())
        }
    }

    private func silence(_ hosts: [Int]) -> LabFault { .silenceNetwork(hosts: hosts, link: .mgmt) }

    private mutating func oneWay() -> LabFault {
        let pair = two()
        return Bool.random(using: &random)
            ? .cutOneWay(from: pair[0], to: pair[1]) : .cutOneWay(from: pair[1], to: pair[0])
    }

    private mutating func two() -> [Int] { Array(all.shuffled(using: &random).prefix(2)).sorted() }
}
