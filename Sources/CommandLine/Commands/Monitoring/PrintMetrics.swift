import ArgumentParser
import Control
import DaemonAPI
import LinuxPlatform
import ManagerAPI

struct PrintMetrics: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "metrics",
        abstract: "Print this host's metrics for Prometheus.",
        discussion: """
            A daemon or manager that does not answer is a metric, not an error: holdfast_daemon_up or \
            holdfast_manager_up is 0 then. The unit holdfast-metrics.timer runs this command for node_exporter.

            EXAMPLE: holdfast metrics --output /var/lib/prometheus/node-exporter/holdfast.prom
            """
    )

    @Option(
        help: ArgumentHelp("Replace this file in one step, readable for everybody.", valueName: "file"),
        completion: .file()
    )
    var output = "-"

    @Flag(help: "Write OpenMetrics instead of Prometheus' text format.")
    var openmetrics = false

    @OptionGroup var connection: Connection

    func run() throws {
        let status = try answer(of: .daemon, StatusCommand())
        let manager = try answer(of: .manager, MetricsCommand(isOpenMetrics: openmetrics))
        var text = MetricsText(isOpenMetrics: openmetrics)
        text.addSources(
            isDaemonUp: status != nil,
            isManagerUp: status?.isUnderXAPI == true ? nil : manager != nil,
            wallSeconds: WallClock.secondsSince1970
        )
        if let status { text.addDaemon(status, try answer(of: .daemon, FiguresCommand())) }
        text.append(families: manager?.text ?? "")
        try TextFile.write(whole: text.complete, to: output, permissions: 0o644)
    }

    /// The reply; nil if there is none.
    ///
    /// Only missing rights are an error, because they say nothing about the host.
    private func answer<Command: AdminCommand>(of server: Server, _ command: Command) throws(CommandFailure)
        -> Command.Reply?
    {
        do { return try connection.ask(server, command) } catch {
            if error.status == .forbidden { throw error }
            return nil
        }
    }
}
