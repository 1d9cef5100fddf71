import PoolModel
import Simulator

extension Swarm.Plan {
    /// Whether the run begins with calm phases; earlier seeds keep their draws, because they catch mutants.
    var hasCalmPhases: Bool {
        isMixed && seed > 4000 && hosts > 1 && !without.isSuperset(of: [.power, .standby])
    }
}

/// Generates phases in which an operator works with a healthy pool, and then a single host dies.
///
/// Most promises of `status` and `what-if` are about such a death, and a mix of faults hardly ever has one.
struct CalmPhases {
    /// The end of what was drawn.
    private(set) var now: TimeSpan
    /// Whether some VMs get mirrors, which they keep for the faults that follow.
    let hasMirrors: Bool
    private let plan: Swarm.Plan
    private let settings: WorldSettings
    private var chance: SeededRandom
    private var acts: [TimedAct] = []

    init(_ plan: Swarm.Plan, _ settings: WorldSettings, from start: TimeSpan) {
        (self.plan, self.settings, now) = (plan, settings, start)
        chance = SeededRandom(seed: plan.seed ^ 0x4341_4C4D_5048_4153)
        hasMirrors = chance.below(5) < 2 && !plan.without.contains(.mirror)
    }

    mutating func draw() -> [TimedAct] {
        if hasMirrors { add(.manager(.mirrorDisks, anyHost()), thenWait: 10...20) }
        // A host returns empty, so each phase has another victim.
        // With fast times a phase is short, so there is one more.
        let (first, count) = (chance.below(plan.hosts), plan.timing == .fast ? 3 : 2)
        func victim(_ turn: Int) -> HostSet { HostSet(HostIndex((first + turn) % plan.hosts)) }
        let (former, last) = (victim(count - 2), victim(count - 1))
        for victim in (0..<count - 1).map(victim) {
            work()
            kill(victim)
        }
        work()
        guard !plan.without.contains(.standby), plan.without.contains(.power) || chance.oneIn(2) else {
            kill(last)
            return acts
        }
        // The empty host is the likeliest target. The pool has 90 s to notice that it is broken.
        let standby = chance.oneIn(4) ? anyHost() : former
        let fault = ManagerFault.ofStandbys[chance.below(ManagerFault.ofStandbys.count)]
        add(.manager(fault, standby), thenWait: 91...100)
        kill(last)
        add(.manager(.repairStandby, standby), thenWait: 1...10)
        return acts
    }

    private mutating func work() {
        let kinds: [(SwarmFault, ManagerFault)] = [(.rules, .addRules), (.migration, .migrateVMs)]
        let pick = chance.below(6)
        guard pick < kinds.count, !plan.without.contains(kinds[pick].0) else { return }
        add(.manager(kinds[pick].1, anyHost()), thenWait: 15...25)
    }

    /// The host stays off until its VMs must run again, and then has the time to join.
    private mutating func kill(_ victim: HostSet) {
        add(.each(.powerOff, victim), thenWait: 10...20)
        now = now + Swarm.certificateLimit(settings.timing)
        add(.each(.powerOn, victim), thenWait: 15...25)
        now = now + .milliseconds(settings.hosts.bootTime.upperBound.inMilliseconds)
    }

    private mutating func anyHost() -> HostSet { HostSet(HostIndex(chance.below(plan.hosts))) }

    private mutating func add(_ act: Act, thenWait seconds: ClosedRange<Double>) {
        acts.append(TimedAct(now, act))
        let wait = chance.span(.seconds(seconds.lowerBound), .seconds(seconds.upperBound))
        now = now + .milliseconds(wait.inMilliseconds)
    }
}
