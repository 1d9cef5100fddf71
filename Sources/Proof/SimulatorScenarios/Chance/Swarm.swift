import LivesetEngine
package import PoolModel
import Simulator

/// Seeded random fault tests; after each phase of faults, the repaired pool must become whole again.
///
/// A seed generates a scenario: the world's settings and every fault with its time. It is played like any
/// other scenario. If a promise breaks, the scenario's text is enough to reproduce the failure.
package enum Swarm {
    /// The parameters of a generated scenario.
    ///
    /// Phases and pauses are given for the `fast` profile and scale up for slower ones.
    package struct Plan: Sendable {
        /// The seed of the world and of its faults.
        package var seed: UInt64
        package var hosts: Int
        /// How long the run is; zero gives one phase of `faultTime`, and ends as soon as the pool is whole.
        package var length = TimeSpan.zero
        /// How long faults strike in a run of one phase.
        package var faultTime = TimeSpan.seconds(90)
        /// The shortest and the longest phase of faults in a run of several.
        package var phase = TimeSpan.seconds(60)...TimeSpan.seconds(360)
        /// The shortest and the longest pause between two faults.
        package var pause = TimeSpan.seconds(0.2)...TimeSpan.seconds(9)
        /// Faults that are left out.
        package var without: Set<SwarmFault> = []
        package var timing = TimingChoice.fast
        /// Datagrams, rounds and feeds appear in the trace as well.
        package var tracesChatter = false
        /// The pool has VMs, and every host runs the shipped manager.
        package var hasManagers = false

        /// Whether the world has every feature, and not only managers.
        var isMixed: Bool { hasManagers && !without.isSuperset(of: SwarmFault.ofMixedWorlds) }

        /// The rows of the statefile; a mixed world has room for one more host.
        var rows: Int { isMixed ? min(hosts + 1, HostIndex.limit) : hosts }

        /// The timing profiles by name.
        package static let profiles: [String: TimingChoice] = Dictionary(
            uniqueKeysWithValues: Words.profile.pairs.map { ($0.phrase, $0.value) }
        )

        package init(seed: UInt64, hosts: Int) {
            self.seed = seed
            self.hosts = hosts
        }

        /// Creates a plan in which `seed` also chooses the host count and, if `timing` is nil, the profile.
        package init(seed: UInt64, hosts: ClosedRange<Int>, timing: TimingChoice? = .fast) {
            var chance = SeededRandom(seed: seed ^ 0x5EED_0F40_5755_11CE)
            self.init(seed: seed, hosts: hosts.lowerBound + chance.below(hosts.count))
            let drawn: [TimingChoice] = [.fast, .fast, .standard, .conservative]
            self.timing = timing ?? drawn[chance.below(drawn.count)]
        }
    }

    /// Draws and plays the scenario of a plan.
    package static func run(_ plan: Plan) -> Playback {
        scenario(of: plan).play(tracesChatter: plan.tracesChatter)
    }

    /// The times after a repair at which operators check for hosts that left, are unguarded or are disabled.
    ///
    /// One check is usually enough. It is repeated for a disabled pool, because enabling needs all hosts, and
    /// when a host has to prove that it owns its row.
    private static func looks(after mended: TimeSpan, _ struck: [TimedAct], _ world: World) -> [TimeSpan] {
        let first = mended + .seconds(10)
        let needsMore = struck.contains {
            switch $0.act {
            case .ask(_, .disable): true
            // A host that cannot prove that it owns its row waits for the operator ([INC-2]).
            case .each(let fault, _):
                [.loseFile, .spoilFile, .startClone, .startOfflineClone, .startNamesake].contains(fault)
            default: false
            }
        }
        guard needsMore else { return [first] }
        let wait = TimeSpan.milliseconds(world.convergenceBound.inMilliseconds)
        return [first, first + wait / 2, first + wait, first + wait * 2]
    }

    /// Generates the scenario of a plan deterministically.
    package static func scenario(of plan: Plan) -> Scenario {
        var chance = SeededRandom(seed: plan.seed ^ 0xA5A5_5A5A_0F0F_F0F0)
        var scenario = Scenario(hosts: plan.rows, ending: .after(.zero))
        scenario.title = "Swarm seed \(plan.seed), \(plan.hosts) hosts"
        scenario.timing = plan.timing
        scenario.seed = plan.seed
        if plan.hasOneFault { return withOneFault(scenario, plan, chance) }
        scenario.settings = SwarmManners.draw(plan, &chance)
        let world = scenario.makeWorld()
        let boot = world.settings.hosts.bootTime.upperBound + .seconds(plan.isMixed ? 20 : 8)
        let stretch = stretch(plan.timing)
        var without =
            plan.hasManagers
            ? plan.without : plan.without.union(SwarmFault.ofManagers + SwarmFault.ofMixedWorlds)
        // A created pool changes its key by itself.
        if chance.oneIn(2), !plan.isMixed {
            scenario.acts.append(TimedAct(.zero, FaultSource.bothKeys))
        } else {
            without.insert(.keys)
        }
        if world.settings.storage.portals == 1 { without.insert(.portal) }
        // The first seeds keep their draws, so they move the statefile only in place of a recovery.
        if plan.seed <= 2000, !without.contains(.recovery) { without.insert(.move) }
        // Likewise, they miss a recovery or break a standby only if that fault is asked for by name.
        if plan.seed <= 4000, !without.contains(.recovery) { without.formUnion([.missedRecovery, .standby]) }
        var time = TimeSpan.milliseconds(boot.inMilliseconds)
        var favoured: [SwarmFault] = []
        if plan.hasCalmPhases {
            var calm = CalmPhases(plan, world.settings, from: time)
            scenario.acts += calm.draw()
            time = calm.now
            if calm.hasMirrors { favoured = Array(repeating: .mirror, count: 5) }
        }
        var faults = FaultSource(
            settings: world.settings,
            without: without,
            favoured: favoured,
            chance: chance
        )
        let pause = plan.pause.lowerBound * stretch...plan.pause.upperBound * stretch
        while true {
            let phase = phaseLength(plan, stretch, &faults)
            let mended = time + phase
            let struck = faults.schedule(from: time, to: mended, pause: pause)
            scenario.acts += struck
            scenario.acts.append(TimedAct(mended, .mendEverything))
            if plan.isMixed {
                time = lookAfter(&scenario, from: mended)
            } else {
                let looks = looks(after: mended, struck, world)
                for look in looks {
                    scenario.acts += [.startLeft, .rebootUnguarded, .enableDisabled].map {
                        TimedAct(look, $0)
                    }
                }
                let restarts = struck.contains {
                    if case .each(.restartDaemon, _) = $0.act { true } else { false }
                }
                time =
                    (looks.last ?? mended) + world.convergenceBound
                    + (restarts ? world.settings.restartBound : .zero)
            }
            if time >= plan.length { break }
            scenario.expectations.append(.state(.whole, .by(time)))
            scenario.expectations.append(.state(.vmsRun, .by(time)))
        }
        scenario.ending = .whenWhole(atMost: time)
        return scenario
    }

    /// The ratio of this profile's certainly-dead time D to that of `fast`.
    static func stretch(_ choice: TimingChoice) -> Double {
        Timing(choice).certainlyDead.inSeconds / Timing(.fast).certainlyDead.inSeconds
    }

    private static func phaseLength(
        _ plan: Plan,
        _ stretch: Double,
        _ faults: inout FaultSource
    ) -> TimeSpan {
        guard plan.length > .zero else { return .milliseconds((plan.faultTime * stretch).inMilliseconds) }
        let drawn = faults.chance.span(plan.phase.lowerBound, plan.phase.upperBound) * stretch
        return .milliseconds(drawn.inMilliseconds)
    }
}
