import PoolChange
package import PoolModel
import Simulator

extension Swarm.Plan {
    /// Whether the seed plays one change and one fault, for which more is promised than for many.
    var hasOneFault: Bool {
        isMixed && !without.contains(.change) && hosts > 1 && length == .zero && seed % 4 == 0
    }
}

/// What only the swarms of mixed worlds have.
extension Swarm {
    /// Adds an operator who looks after the repaired pool, and returns by when it has to be whole.
    static func lookAfter(_ scenario: inout Scenario, from mended: TimeSpan) -> TimeSpan {
        // As in other swarms, allow two convergence bounds for what only an operator can end, and one for the
        // rest.
        var length = scenario.slowestSettings.convergenceBound * 3 + scenario.slowestSettings.restartBound
        if scenario.acts.contains(where: { if case .changePool = $0.act { true } else { false } }) {
            length = length + ChangeLoop.stepLimit
        }
        length = .milliseconds(length.inMilliseconds)
        scenario.acts.append(TimedAct(mended + .seconds(10), .lookAfter(length)))
        return mended + .seconds(10) + length
    }

    /// A change of a healthy pool, with one fault at a random moment of it.
    ///
    /// Only the host that the fault strikes may be fenced ([LIVE-2]). A dead host must be certified in time,
    /// whatever the change is doing.
    static func withOneFault(_ empty: Scenario, _ plan: Plan, _ chance: SeededRandom) -> Scenario {
        var scenario = empty
        scenario.settings = [
            .make("founders {number64}", .number(UInt64(plan.hosts))),
            .make("vms {number62}", .number(UInt64(min(plan.hosts, 62)))),
            .make("watchdog-descriptor-kept {yesno}", .phrase(plan.seed % 8 == 0 ? "yes" : "no")),
        ]
        var source = FaultSource(settings: scenario.worldSettings(), without: [], chance: chance)
        let first = source.chance.below(plan.hosts)
        let (victim, other) = (
            HostIndex(first), HostIndex((first + 1 + source.chance.below(plan.hosts - 1)) % plan.hosts)
        )
        var time = TimeSpan.milliseconds((.seconds(30) + source.timing.certainlyDead).inMilliseconds)
        func add(_ act: Act, after delay: TimeSpan = .zero) {
            time = time + delay
            scenario.acts.append(TimedAct(time, act))
        }
        var request = source.setting(of: source.chance.oneIn(2) ? victim : other)
        var asker = source.chance.oneIn(2) ? victim : other
        if plan.hosts > 2, source.chance.oneIn(4) {
            add(.each(.powerOff, HostSet(other)))
            time = time + certificateLimit(source.timing)
            (request, asker) = (source.chance.oneIn(2) ? .remove(other) : .replace(other), victim)
        }
        add(.changePool(request: request, on: HostSet(asker)))
        let faults: [HostFault] = [.powerOff, .powerOff, .crashDaemon, .cutStorage, .cutNetwork, .reboot]
        let fault = faults[source.chance.below(faults.count)]
        add(
            .each(fault, HostSet(victim)),
            after: source.span(.zero, .seconds([1, 3, 20][source.chance.below(3)]))
        )
        if fault == .powerOff {
            time = time + certificateLimit(scenario.slowestSettings.timing)
            // A host that boots later watches the silence by itself, from its admission on ([DEAD-1] (b)).
            if request == .add || request == .replace(other) {
                time = time + source.settings.hosts.bootTime.upperBound + certificateLimit(source.timing)
            }
            scenario.expectations.append(.state(.inNoLivesetUnlessRestarting(HostSet(victim)), .by(time)))
        }
        add(.mendEverything, after: source.span(.zero, .seconds(60)))
        scenario.expectations.append(.event(.spared(HostSet(first: plan.rows).without(victim)), .ever))
        scenario.ending = .whenWhole(atMost: lookAfter(&scenario, from: time))
        return scenario
    }

    /// How long a host may count a dead one as alive; a change may add three seconds (docs/how-to/pool.md).
    package static func certificateLimit(_ times: Timing) -> TimeSpan {
        .milliseconds(
            (times.certainlyDead + times.grace + times.roundInterval * 3 + .seconds(3)).inMilliseconds
        )
    }
}

extension Scenario {
    /// The world's settings, with the slowest times that any act asks for.
    fileprivate var slowestSettings: WorldSettings {
        var world = worldSettings()
        for timed in acts {
            switch timed.act {
            case .changePool(_, .profile(let choice))
            where Timing(choice).certainlyDead > world.timing.certainlyDead:
                world.timing = Timing(choice)
            case .changePool(_, .majorityLease(let span)):
                world.majorityLease = max(world.majorityLease, span)
            default: break
            }
        }
        return world
    }
}
