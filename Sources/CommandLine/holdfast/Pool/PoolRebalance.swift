import ArgumentParser
import DaemonAPI
import FailoverPlanner
import Glibc
import ManagerAPI

/// `holdfast pool rebalance`.
struct PoolRebalance: VMRequest {
    static let configuration = CommandConfiguration(
        commandName: "rebalance",
        abstract: "Mend broken rules and restore the failures to tolerate, with the fewest migrations.",
        discussion: """
            Required rules come first, then dead uplinks, then the failures to tolerate, then preferred rules. \
            The command does not even out the load. In a large pool it may make more migrations than needed.

            It migrates one VM or group at a time, and stops at the first failure. You may interrupt and repeat it. \
            The exit status is 3 if something stays wrong.

            EXAMPLE: holdfast pool rebalance --dry-run
            """
    )

    @Flag(help: "Show the migrations, and change nothing.") var dryRun = false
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
        let plan = try PoolQuestion(report.pool).rebalancing(failures: report.failuresToTolerateNow ?? 0)
        try output.show(plan) { ink in
            let moves = plan.moves.map {
                "\(ink.strong($0.vms.joined(separator: ", "))) to \($0.host): \($0.reason)"
            }
            let lines = moves + plan.remaining.map { ink.warning("! ") + "no migration mends this: \($0)" }
            return lines.isEmpty ? "nothing needs to move" : lines.joined(separator: "\n")
        }
        fflush(nil)
        for move in plan.moves where !dryRun { try carryOut(move) }
        if !plan.remaining.isEmpty { throw ExitCode(ExitStatus.reduced.rawValue) }
    }

    private func carryOut(_ move: Rebalancing.Move) throws(CommandFailure) {
        var command = VMMoveCommand(vm: move.vms[0])
        command.host = move.host
        command.by = asker.name
        let status = try handIn(command, wait: max(waiting.wait, 15))
        guard status.state == .accepted else {
            throw CommandFailure(.timedOut, "the request \(status.message)")
        }
        // The pool's migration-limit ends a migration that does not converge.
        while true {
            let list = try connection.ask(.manager, VMListCommand())
            let vms = list.vms.filter { move.vms.contains($0.name) }
            if list.master == nil || !vms.contains(where: { $0.isMoving == true }) {
                guard let vm = vms.first(where: { $0.host != move.host }) else { break }
                throw CommandFailure(
                    .refused,
                    "'\(vm.name)' has not migrated, and no further VM was moved: it \(vm.note)"
                )
            }
            usleep(300_000)
        }
        if !output.json { print("\(move.vms.joined(separator: ", ")): now on \(move.host)") }
        fflush(nil)
    }
}
