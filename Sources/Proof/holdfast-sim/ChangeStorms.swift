import ArgumentParser
import Simulator
import SimulatorScenarios

/// `holdfast-sim changes`.
struct ChangeStorms: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "changes",
        abstract: "Change the hosts, addresses, key and times of running pools, with a fault in each change.",
        discussion: "EXAMPLE: holdfast-sim changes --first 77 --count 1"
    )

    @Option(help: "The first seed.") var first: UInt32 = 1
    @Option(help: "How many seeds to play; with 1, a failure is shown with its trace.") var count: UInt32 =
        100

    func run() throws {
        var (failed, decided) = (0, 0)
        for seed in UInt64(first)..<UInt64(first) + UInt64(count) {
            var storm = ChangeStorm(seed: seed)
            if let problem = storm.play() {
                failed += 1
                let story = storm.pool.log.suffix(30) + [storm.pool.world.reportTail(400)]
                print((["seed \(seed): \(problem)"] + (count == 1 ? story : [])).joined(separator: "\n"))
            }
            decided += storm.decidedCount
        }
        print("\(count) seeds, \(failed) failed; \(decided) changes were decided")
        if failed > 0 { throw SimExit.broken }
    }
}
