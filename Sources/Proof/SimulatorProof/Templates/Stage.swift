package import LivesetEngine
package import PoolModel
package import Simulator

/// The context of a template run, which creates worlds and records their first failure.
package final class Stage {
    /// The seed of every world and of all random choices in the template.
    package let seed: UInt64
    /// The template's own random generator, which gives each seed a different variant.
    package var chance: SeededRandom
    /// What went wrong, `[ORACLE] sentence`; nil while all is well.
    package private(set) var failure: String?
    /// The end of the trace after a failure, if a report was requested.
    package private(set) var report: String?
    /// How much time passed in the worlds.
    package private(set) var simulated = TimeSpan.zero
    let mutation: Mutation
    private let keepsReport: Bool
    private var worlds: [World] = []

    init(seed: UInt64, mutation: Mutation, keepsReport: Bool) {
        self.seed = seed
        self.mutation = mutation
        self.keepsReport = keepsReport
        chance = SeededRandom(seed: seed ^ 0x7E4D_1A7E_0000_0001)
    }

    /// The clauses that the worlds passed.
    package var reached: ClauseSet {
        var set = ClauseSet()
        for world in worlds { set.formUnion(world.reached) }
        return set
    }

    /// A world whose hosts boot at once.
    package func world(
        hosts: Int,
        _ choice: TimingChoice = .fast,
        _ change: (inout WorldSettings) -> Void = { _ in },
        configure: (inout EngineSettings) -> Void = { _ in }
    ) -> World {
        var settings = WorldSettings(seed: seed, hosts: hosts, timing: Timing(choice))
        change(&settings)
        let world = World(settings)
        for host in 0..<hosts {
            world.configure(host) {
                // Zero gives the shortest limit, the grace period G, which keeps the templates short.
                $0.channelLimit = .zero
                configure(&$0)
                $0.mutation = mutation
            }
        }
        worlds.append(world)
        return world
    }

    /// Runs a new pool until it is whole, netOK everywhere and older than the certainly-dead time D; returns
    /// nil on failure.
    package func pool(
        hosts: Int,
        _ choice: TimingChoice = .fast,
        _ change: (inout WorldSettings) -> Void = { _ in },
        configure: (inout EngineSettings) -> Void = { _ in }
    ) -> World? {
        let world = world(hosts: hosts, choice, change, configure: configure)
        let timing = world.settings.timing
        let isWhole = world.runUntilWhole(atMost: timing.certainlyDead * 3 + .seconds(30))
        guard expect(isWhole, "the pool becomes whole at first", in: world) else { return nil }
        world.run(for: timing.certainlyDead + timing.networkTimeout * 2)
        return keeps(world) ? world : nil
    }

    /// Returns whether all promises have held, and records the violation otherwise.
    @discardableResult
    package func keeps(_ world: World) -> Bool {
        guard let violation = world.violation else { return true }
        fail(violation, world)
        return false
    }

    /// Returns whether `condition` and all promises hold; records `sentence` if the condition is false.
    @discardableResult
    package func expect(_ condition: Bool, _ message: String, in world: World) -> Bool {
        guard keeps(world) else { return false }
        if !condition { fail("[OUTCOME] not true: \(message), at \(world.now), seed \(seed)", world) }
        return condition
    }

    /// Repairs everything; the pool has to become whole again ([LIVE-1]).
    package func mend(_ world: World) {
        guard keeps(world) else { return }
        world.healEverything()
        world.run(for: .seconds(10))
        world.restartLeft()
        let isWhole = world.runUntilWhole(atMost: world.convergenceBound)
        guard keeps(world), !isWhole else { return }
        fail("[LIVE-1] the repaired pool is not whole after \(world.convergenceBound), seed \(seed)", world)
    }

    private func fail(_ message: String, _ world: World) {
        guard failure == nil else { return }
        failure = message
        if keepsReport { report = world.reportTail(400) }
    }

    func finish() {
        for world in worlds { simulated = simulated + world.now }
        if keepsReport, report == nil { report = worlds.last?.reportTail(400) }
    }
}
