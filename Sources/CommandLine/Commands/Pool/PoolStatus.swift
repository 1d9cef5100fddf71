import ArgumentParser
import DaemonAPI
import ManagerAPI

struct PoolStatus: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show how many host failures the pool can tolerate, what limits that, and what would help.",
        discussion: """
            The exit status is 3 if the pool cannot tolerate the configured number of failures, if a \
            protected VM is bound to its host and would stay down, or if a rule is broken. If hosts name their \
            racks, it also says whether the pool survives the loss of each rack.

            A pool tolerates n failures if any n hosts can fail one after the other, and every protected VM \
            finds a place each time. With --fail or --failures, the exit status is 3 if it does not.

            EXAMPLE: holdfast pool status
            EXAMPLE: holdfast pool status --fail lab1,lab2
            EXAMPLE: holdfast pool status --json | jq .answer.max_failures
            """
    )

    @OptionGroup var plan: PlanOptions
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        guard !plan.isGiven else { return try plan.run(connection, output) }
        let report = try connection.ask(.manager, PoolPlanCommand())
        connection.printBlindness(output)
        let hostCount = (try? connection.ask(.daemon, StatusCommand()))?.members.count
        try output.show(report) { PoolStatusText(report: report, ink: $0, hostCount: hostCount).text }
        if report.isOvercommitted || !report.exceptions.isEmpty || report.answer.brokenRules != nil {
            throw ExitCode(ExitStatus.reduced.rawValue)
        }
    }
}

extension PoolPlanReport {
    /// The protected VMs for which a promise does not hold, because they are bound to their hosts.
    fileprivate var exceptions: [String] {
        (failuresToTolerateNow ?? failuresToTolerate ?? 0) > 0 ? answer.notAgile : []
    }
}

struct PoolStatusText {
    let report: PoolPlanReport
    let ink: Ink
    /// How many hosts are members; nil if that is not known.
    var hostCount: Int?

    var text: String {
        var lines = [promise, possible]
        lines += report.answer.notRestartable.map { vm in
            ink.bad("! ")
                + "no place for \(vm): \(report.answer.reasons[vm] ?? "no reason is known")"
        }
        let bound = report.answer.notAgile.filter { !report.answer.notRestartable.contains($0) }
        lines += bound.map { vm in
            ink.warning("~ ") + "\(vm): \(report.answer.reasons[vm] ?? "it is not agile")"
        }
        lines += PlanText.racksAndRules(report.answer, ink)
        if let breach = report.answer.breach, !report.isOvercommitted, bound.isEmpty,
            breach.failures == hostCount
        {
            lines.append("one host alone can run all protected VMs")
        } else if let breach = report.answer.breach {
            lines.append("what breaks it \(breach.occasion): \(breach.message)")
            lines += breach.remedies.map { "what would help: \($0)" }
        }
        if let capacity = report.recordCapacity {
            lines.append(
                "the statefile has room for \(capacity.limitDescription), and holds \(capacity.vmCount)"
            )
        }
        if !report.maintenance.isEmpty {
            lines.append("in maintenance: \(report.maintenance.joined(separator: ", "))")
        }
        return (lines + report.warnings.map { ink.warning("! ") + $0 }).joined(separator: "\n")
    }

    private var promise: String {
        guard let failures = report.failuresToTolerate else {
            return
                "no host failures are promised; 'holdfast pool set ha-host-failures-to-tolerate=1' promises one"
        }
        let now = report.failuresToTolerateNow ?? failures
        let less = now < failures ? " (\(failures) promised, minus the hosts in maintenance)" : ""
        let words = PoolAnswer.Explanation.words(now) + less
        let may = report.allowsOvercommit ? "; operations that break the plan are allowed" : ""
        if now == 0, !report.isOvercommitted { return "no further host failure is promised\(less)\(may)" }
        if !report.isOvercommitted, !report.exceptions.isEmpty {
            let names = report.exceptions.joined(separator: ", ")
            return ink.warning("the pool can tolerate \(words), except that \(names) would stay down") + may
        }
        return report.isOvercommitted
            ? ink.bad("over-committed: the pool must tolerate \(words), but cannot") + may
            : ink.good("the pool can tolerate \(words), as configured") + may
    }

    private var possible: String {
        // Cap the number: without a protected VM, the plan holds even when no host is left.
        let most = min(report.answer.maxFailures, hostCount.map { max(0, $0 - 1) } ?? .max)
        return report.answer.holdsNow
            ? "the most that it can tolerate: \(most)"
            : ink.bad("the most that it can tolerate: 0; a protected VM already has no place")
    }
}
