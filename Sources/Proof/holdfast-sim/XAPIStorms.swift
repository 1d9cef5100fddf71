import ArgumentParser
import Simulator
import SimulatorScenarios

/// `holdfast-sim xapi`.
struct XAPIStorms: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "xapi",
        abstract: "Play random faults against pools under a model of XAPI.",
        discussion: "EXAMPLE: holdfast-sim xapi --first 77 --count 1"
    )

    @Option(help: "The first seed.") var first: UInt32 = 1
    @Option(help: "How many seeds to play; with 1, a failure is shown with its trace.") var count: UInt32 =
        100

    func run() throws {
        var (failed, starts, promotions) = (0, 0, 0)
        for seed in UInt64(first)..<UInt64(first) + UInt64(count) {
            var storm = XAPIStorm(seed: seed)
            if let problem = storm.play() {
                failed += 1
                print("seed \(seed): \(problem)" + (count == 1 ? "\n" + storm.pool.world.report : ""))
            }
            starts += storm.pool.startCount
            promotions += storm.pool.promotionCount
        }
        print("\(count) seeds, \(failed) failed; \(starts) VM starts, \(promotions) new coordinators")
        if failed > 0 { throw SimExit.broken }
    }
}
