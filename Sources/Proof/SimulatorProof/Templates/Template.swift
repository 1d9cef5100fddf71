package import LivesetEngine
package import PoolModel

/// A directed scenario that exercises one clause; each seed plays a different variant.
///
/// A template passes with every seed on the unmodified engine. It catches a mutant if it fails with that
/// mutant. A clause is reached when a run executes it.
package struct Template: Sendable {
    /// The template's name, as commands and lists use it.
    package let name: String
    /// What happens in it, as a sentence.
    package let about: String
    private let play: @Sendable (Stage) -> Void

    init(_ name: String, _ about: String, _ play: @escaping @Sendable (Stage) -> Void) {
        self.name = name
        self.about = about
        self.play = play
    }

    /// The result of one run of a template.
    package struct Outcome: Sendable {
        /// What went wrong, `[ORACLE] sentence`; nil when all held.
        package var failure: String?
        /// The end of the trace, if requested.
        package var report: String?
        /// The clauses that were passed.
        package var reached: ClauseSet
        /// How much time passed in its worlds.
        package var simulated: TimeSpan
    }

    /// Plays the variant of `seed`.
    package func run(seed: UInt64, mutation: Mutation = Mutation(), keepsReport: Bool = false) -> Outcome {
        let stage = Stage(seed: seed, mutation: mutation, keepsReport: keepsReport)
        play(stage)
        stage.finish()
        return Outcome(
            failure: stage.failure,
            report: stage.report,
            reached: stage.reached,
            simulated: stage.simulated
        )
    }

    /// Every template.
    package static let all: [Template] =
        certificates + promises + leases + ballots + views + incarnations + faults + operators + disabled
        + versions
        + guests + managers + times + copies + twins + agents + notices + majorities
        + recoveries + blocklists + ends + uptime + gates + mirrors + standbys

    /// The template of this name.
    package static func named(_ name: String) -> Template? { all.first { $0.name == name } }
}
