import ArgumentParser
import DaemonAPI
import FailoverPlanner
import LinuxPlatform
import ManagerAPI

struct PoolRebalance: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "rebalance",
        abstract:
            "Migrate VMs to repair broken rules, to free capacity for failures, and to even out memory.",
        discussion: """
            Required rules come first, then dead uplinks, then the failures to tolerate, then preferred rules. \
            Last, up to 200 migrations move VMs from full hosts to emptier ones, such as a repaired host. Those \
            break no rule, and keep the capacity for failures. The load of the processors does not count.

            It migrates one VM or group at a time, and stops at the first failure. The pool goes on if this \
            command is interrupted; 'holdfast vm migrate --cancel' ends it. \
            The exit status is 3 if something stays wrong.

            EXAMPLE: holdfast pool rebalance --dry-run
            """
    )

    @Flag(help: "Show the migrations, and change nothing.") var dryRun = false
    @Flag(help: "Only repair rules and the capacity for failures; do not even out memory.") var repairOnly =
        false
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let report = try connection.ask(.manager, PoolPlanCommand(isFresh: true))
        guard try connection.ask(.daemon, StatusCommand()).poolState == .active, !report.pool.hosts.isEmpty
        else {
            throw CommandFailure(
                .refused,
                "the pool is not active, so no VM can migrate; see 'holdfast status'"
            )
        }
        let plan = try PoolQuestion(report.pool).rebalancing(
            failures: report.failuresToTolerateNow ?? 0,
            evensOut: !repairOnly
        )
        try output.show(plan) { ink in
            let moves = plan.moves.map {
                "\(ink.strong($0.vms.joined(separator: ", "))) to \($0.host): \($0.reason)"
            }
            let lines = moves + plan.remaining.map { ink.warning("! ") + "no migration repairs this: \($0)" }
            return lines.isEmpty ? "nothing needs to move" : lines.joined(separator: "\n")
        }
        var steps: [any Request] = []
        for move in plan.moves where !dryRun {
            steps.append(MigrateRequest(name: move.vms[0], host: try connection.row(move.host)))
        }
        if !steps.isEmpty {
            let token = String(KernelRandom.bits64(), radix: 36)
            try run(
                SequenceRequest(.rebalance, token: token, steps: steps),
                advice: "see 'holdfast vm list'"
            )
        }
        if !plan.remaining.isEmpty { throw ExitCode(ExitStatus.reduced.rawValue) }
    }
}
