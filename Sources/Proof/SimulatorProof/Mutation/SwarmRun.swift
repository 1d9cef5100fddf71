import LivesetEngine
package import PoolModel
package import SimulatorScenarios

/// One swarm seed with a mutation.
package struct SwarmRun: Sendable {
    /// What went wrong, `[ORACLE] sentence`; nil when all held.
    package let failure: String?

    /// Plays the seed.
    package init(hosts: Int, seed: UInt64, mutation: Mutation = Mutation()) {
        let scenario = Swarm.scenario(of: Swarm.Plan(seed: seed, hosts: hosts))
        failure = scenario.play(mutation: mutation).failures.first?.reason
    }

    package init(
        managersWithSeed seed: UInt64,
        faults: [SwarmFault] = SwarmFault.ofManagers + [.freeze, .storage, .network, .clone],
        mutation: Mutation = Mutation()
    ) {
        var plan = Swarm.Plan(seed: seed, hosts: 3)
        plan.hasManagers = true
        plan.without = Set(SwarmFault.allCases).subtracting(
            faults
        )
        failure = Swarm.scenario(of: plan).play(mutation: mutation).failures.first?.reason
    }
}
