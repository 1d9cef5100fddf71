import ArgumentParser
import PoolModel
import SimulatorScenarios

/// Plays scenarios and reports whether their expectations hold.
struct RunScenarios: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Play scenarios, check every promise and expectation, and compare the golden traces.",
        discussion: """
            The golden trace of a scenario is a file beside it that holds the decisions of its run: views, fences, \
            certificates, masters, holds. It changes only with a reason.

            EXAMPLES:
              holdfast-sim run Tests/Scenarios/matrix/3-04-storage-of-lab1.scenario --trace
              holdfast-sim run Tests/Scenarios/matrix/*.scenario
              holdfast-sim run --json Tests/Scenarios/hosts/*.scenario
              holdfast-sim run --update-golden Tests/Scenarios/matrix/*.scenario
            """
    )

    @Argument(help: "The scenarios' files.", completion: .file(extensions: ["scenario"]))
    var files: [String]

    @Flag(help: "Print the decisions of each run.")
    var trace = false

    @Flag(help: "Rewrite the golden traces instead of comparing them.")
    var updateGolden = false

    @Flag(help: "Print only failures.")
    var quiet = false

    @Flag(help: "Print JSON for programs instead of text for people.")
    var json = false

    /// A run in the JSON output.
    private struct Run: Encodable {
        let file: String
        let title: String
        let seed: UInt64
        let hosts: Int
        let holds: Bool
        let failures: [String]
        let simulatedSeconds: Double
        /// The run's decisions; set only with `--trace`.
        let decisions: [String]?
    }

    func validate() throws {
        if json, quiet { throw ValidationError("--json and --quiet exclude each other") }
    }

    func run() throws {
        // Parse all files first, so that a mistake in any of them is reported at once.
        let scenarios = try files.map { try ScenarioFile(path: $0) }
        var runs: [Run] = []
        for file in scenarios {
            let playback = file.scenario.play()
            let run = report(file, playback, try objections(file, playback))
            runs.append(run)
            if !json { show(run) }
        }
        let failed = runs.count { !$0.holds }
        if json {
            print(try JSON.text(of: runs), terminator: "")
        } else if !quiet {
            print("\(runs.count) scenarios, \(failed) failed")
        }
        if failed > 0 { throw SimExit.broken }
    }

    /// Returns the failures, including a golden trace mismatch, unless the golden trace is being updated.
    private func objections(_ file: ScenarioFile, _ playback: Playback) throws -> [String] {
        guard playback.holds else { return playback.failures.map(\.reason) }
        if updateGolden {
            try ScenarioFile.write(playback.goldenTrace, to: file.goldenPath)
            return []
        }
        guard let golden = file.golden else { return [] }
        return GoldenComparison(golden, playback.goldenTrace).objection.map { [$0] } ?? []
    }

    private func report(_ file: ScenarioFile, _ playback: Playback, _ failures: [String]) -> Run {
        Run(
            file: file.path,
            title: file.scenario.title,
            seed: file.scenario.seed,
            hosts: file.scenario.hosts,
            holds: failures.isEmpty,
            failures: failures,
            simulatedSeconds: playback.simulated.inSeconds,
            decisions: trace ? playback.goldenTrace.split(separator: "\n").map(String.init) : nil
        )
    }

    private func show(_ run: Run) {
        if !quiet || !run.holds {
            Screen.show("\(run.holds ? "held  " : "FAILED") seed \(run.seed), \(run.file): \(run.title)")
        }
        for failure in run.failures { print("       \(failure)") }
        for decision in run.decisions ?? [] { print(decision) }
    }
}
