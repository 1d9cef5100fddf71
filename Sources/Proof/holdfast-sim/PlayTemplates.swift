import ArgumentParser
import LivesetEngine
import SimulatorProof

/// Plays the directed scenarios of the proof.
struct PlayTemplates: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "templates",
        abstract: "Play the directed scenarios that each test one clause; each seed plays a variant.",
        discussion: """
            Every template passes on the unmodified engine with any seed. They reach the clauses that random \
            faults seldom reach, and catch the mutants (docs/internals/mutants.md).

            EXAMPLES:
              holdfast-sim templates --list
              holdfast-sim templates --seeds 1..10
              holdfast-sim templates --only last-grant --seeds 3 --trace
            """
    )

    @Option(help: "The seeds that each template is played with, as A..B or a single number.")
    var seeds = NumberRange(1...2)

    @Option(help: "Only the template of this name.")
    var only: String?

    @Flag(help: "Print the end of the trace of each run.")
    var trace = false

    @Flag(help: "List the templates without playing them.")
    var list = false

    func validate() throws {
        guard let only, Template.named(only) == nil else { return }
        throw ValidationError("--only \(only): no such template; see --list")
    }

    func run() throws {
        let templates = Template.all.filter { only == nil || only == $0.name }
        if list { return templates.forEach { print("\($0.name): \($0.about)") } }
        print("seeds \(seeds.defaultValueDescription)")
        var failed = 0
        for template in templates {
            for seed in seeds.numbers {
                let outcome = template.run(seed: seed, keepsReport: trace)
                if let report = outcome.report { print(report) }
                guard let failure = outcome.failure else { continue }
                failed += 1
                Screen.show("FAILED \(template.name), seed \(seed): \(failure)")
            }
        }
        print("\(templates.count) templates with \(seeds.numbers.count) seeds each, \(failed) runs failed")
        if failed > 0 { throw SimExit.broken }
    }
}
