import ArgumentParser
import SimulatorScenarios

/// Prints every sentence that a scenario may contain.
struct Language: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Print every sentence that a scenario may contain.",
        discussion: "EXAMPLE: holdfast-sim language | grep storage"
    )

    func run() { print(Scenario.manual, terminator: "") }
}
