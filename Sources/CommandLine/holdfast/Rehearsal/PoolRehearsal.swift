import ArgumentParser
import DaemonAPI
import ManagerAPI

struct PoolRehearsal: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rehearsal",
        abstract: "Show the verdict of the present or the last rehearsal.",
        discussion: """
            'holdfast pool ha-enable --rehearse' begins a rehearsal. This command shows how often a host that \
            kept running would have been reset, the slowest moments of storage, network and daemon, the times \
            that fit them, and what to repair first. It exits with 3 until every host has rehearsed for a day \
            with nothing to repair.

            EXAMPLE: holdfast pool rehearsal
            EXAMPLE: holdfast pool rehearsal --end
            """
    )

    @Flag(help: "End the rehearsal on all hosts. High availability stays off, and the findings are kept.")
    var end = false

    @Option(help: ArgumentHelp("How many of the newest decisions to list, up to 200.", valueName: "n"))
    var decisions = 10

    @OptionGroup var asker: Operator
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws {
        guard (0...200).contains(decisions) else {
            throw ValidationError("--decisions \(decisions) is not between 0 and 200")
        }
    }

    /// The result for `--json`.
    struct Outcome: Codable {
        var rehearsal: RehearsalReport
        var verdict: RehearsalVerdict
    }

    func run() throws {
        if end {
            let reply = try connection.ask(.daemon, RehearsalEndCommand(by: asker.name))
            return try output.show(reply) { _ in reply.message }
        }
        let report = try connection.ask(.daemon, RehearsalCommand())
        guard report.state != .none else {
            throw CommandFailure(
                .refused,
                "this host has not rehearsed; 'holdfast pool ha-enable --rehearse' begins a rehearsal"
            )
        }
        // The rehearsal opens no watchdog, so the managers' checks stand in for it.
        let hosts = (try? connection.ask(.manager, HostListCommand()))?.hosts ?? []
        let obstacles = hosts.filter { $0.facts?.phase.isEmpty == false }.flatMap { host in
            (host.facts?.obstacles ?? []).map { "\(host.name) cannot be armed: \($0)" }
        }
        let verdict = RehearsalVerdict(report, obstacles: obstacles)
        try output.show(Outcome(rehearsal: report, verdict: verdict)) {
            RehearsalText(report: report, verdict: verdict, decisionCount: decisions, ink: $0).text
        }
        if !verdict.isReady { throw ExitCode(ExitStatus.reduced.rawValue) }
    }
}
