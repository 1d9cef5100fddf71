import ArgumentParser
import PoolModel

/// The Holdfast command line, which inspects and controls the pool through this host's sockets.
@main
struct Holdfast: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Keeps virtual machines running when hosts fail.",
        discussion: """
            Every command talks to the daemon or the manager of this host and needs root.

            EXAMPLE: holdfast status --watch

            \(ExitStatus.help)
            """,
        version: HoldfastVersion.text,
        subcommands: [
            Status.self, Events.self, Why.self, Statefile.self, Plan.self, TimingCommand.self, Flight.self,
            VM.self, RuleCommands.self, Host.self, FenceCommands.self, Watchdog.self, PoolCommands.self,
            XAPI.self,
            Feed.self, SupportBundle.self,
            Drill.self, Storage.self,
            PrintMetrics.self, Alerts.self,
        ]
    )

    /// Runs the command and exits with its status.
    static func main() {
        do {
            var command = try parseAsRoot()
            try command.run()
            exit()
        } catch let failure as CommandFailure {
            failure.exit()
        } catch {
            exit(withError: error)
        }
    }
}
