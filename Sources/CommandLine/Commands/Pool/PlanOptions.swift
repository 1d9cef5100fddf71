import ArgumentParser
import FailoverPlanner
import ManagerAPI

/// The options of `pool status` that ask about another situation than the present one.
struct PlanOptions: ParsableArguments {
    @Option(help: ArgumentHelp("How many failures the pool must tolerate.", valueName: "n"))
    var failures: Int?

    @Option(
        help: ArgumentHelp("Comma-separated hosts or racks that count as already failed.", valueName: "hosts")
    )
    var fail: String?

    var isGiven: Bool { failures != nil || fail != nil }

    func validate() throws {
        if let failures, !(0...64).contains(failures) {
            throw ValidationError("--failures \(failures): a pool has at most 64 hosts, so 0 to 64")
        }
    }

    func run(_ connection: Connection, _ output: Output) throws {
        let pool = try connection.ask(.manager, PoolPlanCommand()).pool
        connection.printBlindness(output)
        let names = (fail ?? "").split(separator: ",").map { $0.trimmed }.filter { !$0.isEmpty }
        let answer: PoolAnswer
        do throws(SavedPoolError) {
            answer = try PoolQuestion(pool, failing: names).answer(failures: failures ?? 0)
        } catch {
            let status = if case .noSuchHost = error { ExitStatus.missing } else { ExitStatus.badData }
            throw CommandFailure(status, "this pool: \(error)")
        }
        try output.show(answer) { PlanText(answer: answer, failed: names, ink: $0).text }
        if !answer.planExists { throw ExitCode(ExitStatus.reduced.rawValue) }
    }
}

extension Substring {
    /// The text without the blanks around it.
    fileprivate var trimmed: String {
        var text = self.drop { $0 == " " }
        while text.hasSuffix(" ") { text.removeLast() }
        return String(text)
    }
}
