import PoolModel
import Simulator

extension Swarm.Plan {
    /// Whether the run begins with calm phases; earlier seeds keep their draws, because they catch mutants.
    var hasCalmPhases: Bool { isMixed && seed > 4000 && hosts > 1 && !without.contains(.power) }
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
        let first = chance.below(plan.hosts)
        for turn in 0..<2 {
            let victim = HostSet(HostIndex((first + turn) % plan.hosts))
            let work: [(SwarmFault, ManagerFault)] = [(.rules, .addRules), (.migration, .migrateVMs)]
            if case let pick = chance.below(5), pick < work.count, !plan.without.contains(work[pick].0) {
                add(.manager(work[pick].1, anyHost()), thenWait: 15...25)
            }
            add(.each(.powerOff, victim), thenWait: 10...20)
            now = now + Swarm.certificateLimit(settings.timing)
            add(.each(.powerOn, victim), thenWait: 15...25)
            now = now + .milliseconds(settings.hosts.bootTime.upperBound.inMilliseconds)
        }
        return acts
    }

    private mutating func anyHost() -> HostSet { HostSet(HostIndex(chance.below(plan.hosts))) }

    private mutating func add(_ act: Act, thenWait seconds: ClosedRange<Double>) {
        acts.append(TimedAct(now, act))
        let wait = chance.span(.seconds(seconds.lowerBound), .seconds(seconds.upperBound))
        now = now + .milliseconds(wait.inMilliseconds)
    }
}
