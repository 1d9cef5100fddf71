package import ArgumentParser
import Config
import PoolModel

/// The Holdfast command line, which inspects and controls the pool through this host's sockets.
package struct Holdfast: ParsableCommand {
    package static let configuration = CommandConfiguration(
        abstract: "Keeps virtual machines running when hosts fail.",
        discussion: """
            Set up a pool:
              pool create       Make a pool on the first host
              pool join         Add this host to it
              vm protect        Have VMs restarted when their host fails

            See how it is:
              status            Am I safe, and what should I do now?
              vm list           Where each VM runs
              why               Why a host or a VM is as it is
              history           What was down, when and why
              pool check        What would fail, and how to repair it

            Work on it:
              vm start          Start a VM on the best host
              vm stop           Stop a VM, and keep it off
              host maintenance  Empty a host, or bring it back
              pool reboot       Reboot all hosts, one at a time

            Run them as root on any host, for example 'holdfast vm protect --all'.
            """,
        version: HoldfastVersion.text,
        groupedSubcommands: [
            CommandGroup(
                name: "Daily",
                subcommands: [
                    Status.self, Why.self, History.self, Events.self, VM.self, Host.self, PoolCommands.self,
                ]
            ),
            CommandGroup(
                name: "Set-up",
                subcommands: [
                    RuleCommands.self, MirrorCommands.self, Alerts.self, PrintMetrics.self,
                    FenceCommands.self, Watchdog.self,
                    Gate.self,
                    Statefile.self, XAPI.self,
                ]
            ),
            CommandGroup(
                name: "Other",
                subcommands: [SupportBundle.self, Feed.self]
            ),
        ]
    )

    package init() {}

    /// Runs the command and exits with its status.
    package static func main() {
        do {
            var command = try parseAsRoot()
            try command.run()
            exit()
        } catch let failure as CommandFailure {
            failure.exit()
        } catch {
            if exitCode(for: error) == .validationFailure,
                let near = nearestCommand(to: CommandLine.arguments.dropFirst())
            {
                CommandFailure(.usage, "there is no such command; did you mean 'holdfast \(near)'?").exit()
            }
            if Output.isJSONWanted, !(error is ExitCode), exitCode(for: error) != .success {
                let isUsage = exitCode(for: error) == .validationFailure
                CommandFailure(isUsage ? .usage : .refused, message(for: error)).exit()
            }
            exit(withError: error)
        }
    }

    /// The command that `words` misspell, such as `vm list`; nil if there is none.
    static func nearestCommand(to words: ArraySlice<String>, in group: CommandConfiguration = configuration)
        -> String?
    {
        guard let word = words.first else { return nil }
        guard let command = group.subcommands.first(where: { $0._commandName == word }) else {
            let shown = group.subcommands.filter { $0.configuration.shouldDisplay }
            return NearestWord.of(word, among: shown.map { $0._commandName })
        }
        return nearestCommand(to: words.dropFirst(), in: command.configuration).map { "\(word) \($0)" }
    }
}
