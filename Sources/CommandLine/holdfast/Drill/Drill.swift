import ArgumentParser
import Control
import DaemonAPI
import FailoverPlanner
import LinuxPlatform
import ManagerAPI
import PoolModel

extension DrillFault: ExpressibleByArgument {}

/// `holdfast drill`: causes one real fault, and compares the pool's reaction with the prediction.
struct Drill: VMRequest {
    static let configuration = CommandConfiguration(
        abstract: "Cause a real fault on one host of an armed pool, and measure what follows.",
        discussion: """
            Run it on another host, which measures. The command shows what the fault will touch and the \
            predicted times, and asks. It then shows the measured times beside them, and writes both to the \
            ledger. It is refused unless all members are well. Every fault ends by itself, also if the \
            command is interrupted. It exits with 3 if a step is late or missing.

            power resets the host. daemon kills its daemon, which restarts.

            EXAMPLE: holdfast drill lab2 --fault power --dry-run
            EXAMPLE: holdfast drill lab2 --fault daemon
            """
    )

    @Argument(help: "The host that gets the fault.") var host: String
    @Option(help: "The fault.") var fault: DrillFault
    @Flag(help: "Show what it would touch and the predicted times, and change nothing.") var dryRun = false
    @Flag(help: "Hold the drill although a VM would stay down.") var force = false

    @Option(
        help: ArgumentHelp("Seconds to wait for the VMs beyond the predicted times.", valueName: "seconds")
    )
    var within = 300.0

    @OptionGroup var asker: Operator
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output
    @OptionGroup var waiting: Waiting

    /// How long the order may take to reach its host.
    private static let deliverySeconds = 30

    func validate() throws {
        guard within >= 1, within <= 3600 else {
            throw ValidationError("--within \(within) is not between 1 and 3600 seconds")
        }
    }

    /// The result for `--json`.
    struct Outcome: Codable {
        var host: String
        var fault: DrillFault
        var resetsHost: Bool
        var impact: DrillImpact
        var steps: [DrillWatch.Line]
        /// Nil for a dry run.
        var isAsPredicted: Bool?
    }

    func run() throws {
        let outlook = try connection.ask(.daemon, DrillOutlookCommand(host: host, fault: fault))
        let status = try connection.ask(.daemon, StatusCommand())
        guard let row = status.hosts.first(where: { $0.name == host }), !row.isOwn else {
            throw CommandFailure(.usage, "a host cannot measure its own fault; run the drill on another host")
        }
        let vms = try connection.ask(.manager, VMListCommand()).vms
        let impact = DrillImpact(fault, host: host, vms: vms, plan: try plan())
        let lost = vms.filter { impact.restarts[$0.name] != nil }
        var watch = DrillWatch(outlook, host: row, timing: status.timing, lost: lost)
        var outcome = Outcome(
            host: host,
            fault: fault,
            resetsHost: fault.resetsHost,
            impact: impact,
            steps: watch.lines
        )
        let touches = impact.lines(resetsHost: fault.resetsHost, output.ink).joined(separator: "\n")
        if !output.json { print("\(touches)\n\n\(table(watch.lines, isMeasured: false))\n") }
        if dryRun { return try output.show(outcome) { _ in "nothing was changed" } }
        guard impact.losses.isEmpty || force else {
            let names = impact.losses.keys.sorted().joined(separator: ", ")
            throw CommandFailure(
                .refused,
                "no drill is held: \(names) would stay down; move them, or add --force"
            )
        }
        _ = try clockAhead()
        try confirmation.ask("This causes a real \(fault.rawValue) fault on \(host).")
        // The operator may have taken long over the question.
        let now = DrillImpact(
            fault,
            host: host,
            vms: try connection.ask(.manager, VMListCommand()).vms,
            plan: try plan()
        )
        guard now == impact else {
            throw CommandFailure(.refused, "no drill is held: the VMs of \(host) have changed; run it again")
        }
        try note("begin a \(fault.rawValue) drill on \(host)")
        try hold(try order(row, status), outlook, &watch)
        let isAsPredicted = watch.lines.allSatisfy(\.isAsPredicted)
        (outcome.steps, outcome.isAsPredicted) = (watch.lines, isAsPredicted)
        let verdict = isAsPredicted ? "as predicted" : "NOT as predicted"
        try output.show(outcome) {
            "\(table(watch.lines, isMeasured: true))\n\n" + $0.verdict(isAsPredicted, verdict)
        }
        let times = watch.lines.map { "\($0.step): \($0.measured), predicted \($0.predicted)" }
        try note("note the \(fault.rawValue) drill on \(host), \(verdict): " + times.joined(separator: "; "))
        if !isAsPredicted { throw ExitCode(ExitStatus.reduced.rawValue) }
    }

    private func plan() throws(CommandFailure) -> PoolAnswer {
        let pool = try connection.ask(.manager, PoolPlanCommand()).pool
        do throws(SavedPoolError) { return try PoolQuestion(pool, failing: [host]).answer(failures: 0) } catch
        {
            throw CommandFailure(.refused, "no drill is held: the pool has no plan: \(error)")
        }
    }

    /// How far the drilled host's clock is ahead.
    ///
    /// Every member's manager must work.
    private func clockAhead() throws(CommandFailure) -> Int64 {
        let hosts = try connection.ask(.manager, HostListCommand()).hosts
        if let silent = hosts.first(where: { $0.state == "silent" }) {
            throw CommandFailure(
                .refused,
                "no drill is held: the manager of \(silent.name) is silent; start it"
            )
        }
        return hosts.first { $0.name == host }?.clockAheadSeconds ?? 0
    }

    private func order(_ row: HostReport, _ status: StatusReport) throws(CommandFailure) -> DrillOrder {
        var order = DrillOrder()
        (order.host, order.fault, order.by) = (host, fault.rawValue, asker.name)
        (order.nonce, order.epoch) = (row.incarnation.nonce, status.epoch)
        order.untilWallSeconds = WallClock.secondsSince1970 + (try clockAhead()) + Int64(Self.deliverySeconds)
        return order
    }

    /// Sends the order, and watches until every step is seen or overdue.
    private func hold(_ order: DrillOrder, _ outlook: DrillOutlook, _ watch: inout DrillWatch)
        throws(CommandFailure)
    {
        let clock = BootClock()
        let (daemon, manager) = (connection.client(of: .daemon), connection.client(of: .manager))
        watch.take(try daemon.ask(.daemon, StatusCommand()))
        let request = VMRequestCommand(id: try manager.ask(.manager, DrillSendCommand(order)).id)
        let longest = TimeSpan.milliseconds(outlook.steps.map(\.latestMilliseconds).max() ?? 0)
        let end = clock.now() + .seconds(Double(Self.deliverySeconds + 15)) + longest
        while !watch.isComplete, clock.now() < end + (watch.awaitsVMs ? .seconds(within) : .zero) {
            clock.sleep(until: clock.now() + .milliseconds(100))
            if let status = try? daemon.call(StatusCommand()) { watch.take(status) }
            if watch.awaitsVMs, let list = try? manager.call(VMListCommand()) {
                watch.take(list, now: Int(clock.now().nanoseconds / 1_000_000))
            }
            guard !watch.hasBegun, let answer = try? manager.call(request).answers?[host], !answer.isAccepted
            else { continue }
            try note("note that \(host) has refused the drill")
            throw CommandFailure(.refused, "\(host) refuses: \(answer.text)")
        }
        // The request keeps other drills off until its host has answered or is removed.
        let limit = clock.now() + .seconds(10)
        while (try? manager.call(request))?.state == .pending, clock.now() < limit {
            clock.sleep(until: clock.now() + .milliseconds(100))
        }
    }

    /// Writes a line to the ledger.
    private func note(_ text: String) throws(CommandFailure) {
        let command = DrillNoteCommand(text, by: asker.name)
        guard try handIn(command, wait: waiting.wait).state == .pending, waiting.wait > 0 else { return }
        throw CommandFailure(
            .timedOut,
            "no master has written '\(text)' to the ledger; see 'holdfast status'"
        )
    }

    private func table(_ lines: [DrillWatch.Line], isMeasured: Bool) -> String {
        var table = TextTable(["STEP", "PREDICTED"] + (isMeasured ? ["MEASURED"] : []))
        for line in lines {
            let measured = TextTable.Cell(line.measured) { ink in { ink.verdict(line.isAsPredicted, $0) } }
            let row = [TextTable.Cell(line.step), TextTable.Cell(line.predicted)]
            table.add(isMeasured ? row + [measured] : row)
        }
        return table.text(output.ink)
    }
}
