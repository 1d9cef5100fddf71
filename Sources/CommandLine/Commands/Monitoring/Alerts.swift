import ArgumentParser
import Control
import LinuxPlatform
import ManagerAPI
import PoolModel

struct Alerts: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show and test the alerts by mail and webhook.",
        subcommands: [AlertsStatus.self, AlertsTest.self]
    )
}

struct AlertsStatus: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show the open incident, and how this host's messages fare.",
        discussion: "The exit status is 3 if a receiver cannot be reached.\n\nEXAMPLE: holdfast alerts status"
    )

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let report = try connection.ask(.manager, AlertsStatusCommand())
        try output.show(report) { AlertsStatus.text(report, $0) }
        if report.receivers.contains(where: { $0.error != nil }) { throw CommandFailure(.reduced, "") }
    }

    static func text(_ report: AlertsReport, _ ink: Ink) -> String {
        var lines = report.incident.map { [ink.bad("incident \($0) is open")] } ?? []
        let calm =
            report.isUnknown
            ? "this host cannot judge the pool now; 'holdfast status' says why" : "this host sees no problem"
        lines += report.problems.isEmpty ? [calm] : report.problems.map { "problem: \($0)" }
        guard !report.receivers.isEmpty else {
            return (lines + [ink.warning("no receiver is configured; see [alerts] in holdfast.toml(5)")])
                .joined(separator: "\n")
        }
        lines.append(
            report.isSender
                ? "this host sends the pool's alerts"
                : "only the master sends alerts, and this host does not now"
        )
        var table = TextTable(["RECEIVER", "TYPE", "SENT", "FAILED", "WAITING", "LAST SENT", "TROUBLE"])
        for receiver in report.receivers {
            let last =
                receiver.lastSentWallSeconds.map { TimeText.second($0) } ?? "never"
            let cells = [
                receiver.name, receiver.kind, "\(receiver.sentCount)", "\(receiver.failedCount)",
                "\(receiver.waitingCount)", last,
            ]
            table.add(cells.map { TextTable.Cell($0) } + [TextTable.Cell(receiver.error ?? "", Ink.bad)])
        }
        return (lines + ["", table.text(ink)]).joined(separator: "\n")
    }
}

struct AlertsTest: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "test",
        abstract: "Send a test message from this host to every receiver, and wait for the outcome.",
        discussion: """
            The manager sends it in the same way as a real alert. Any host can become master, so run this on each. \
            The exit status is 3 if a receiver did not take the message.

            EXAMPLE: holdfast alerts test ops
            """
    )

    @Argument(help: "Send it only to this receiver.")
    var receiver: String?

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let (manager, clock) = (connection.client(of: .manager), BootClock())
        // Allow for two transfers of half a minute each, because another may be under way.
        let deadline = clock.now() + .seconds(70)
        func tested(_ report: AlertsReport) -> [ReceiverReport] {
            report.receivers.filter { receiver == nil || $0.name == receiver }
        }
        var results = tested(try manager.ask(.manager, AlertsTestCommand(receiver: receiver)))
        while results.contains(where: \.isTesting) {
            guard clock.now() < deadline else {
                throw CommandFailure(
                    .timedOut,
                    "the test has not ended within 70 s; see 'holdfast alerts status'"
                )
            }
            clock.sleep(until: clock.now() + .milliseconds(200))
            results = tested(try manager.ask(.manager, AlertsStatusCommand()))
        }
        // A manager that was restarted meanwhile knows of no test.
        guard results.allSatisfy({ $0.sentCount + $0.failedCount > 0 }) else {
            throw CommandFailure(.unreachable, "holdfast-manager was restarted during the test; run it again")
        }
        try output.show(CommandAnswers.Receivers(receivers: results)) { ink in
            results.map { result in
                let outcome =
                    result.testError.map { ink.bad("failed: ") + $0 }
                    ?? ink.good("the server took the message")
                return "\(result.name) (\(result.kind)): \(outcome)"
            }.joined(separator: "\n")
        }
        if results.contains(where: { $0.testError != nil }) { throw CommandFailure(.reduced, "") }
    }
}
