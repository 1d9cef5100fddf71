import ArgumentParser
import DaemonAPI

/// `holdfast host`: commands that act on one host.
struct Host: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "List hosts, empty them for maintenance, or fence them.",
        groupedSubcommands: [
            CommandGroup(
                name: "Daily",
                subcommands: [HostList.self, HostMaintenance.self, HostWhatIf.self, HostSetting.self]
            ),
            CommandGroup(name: "Shutdown", subcommands: [HostEvacuate.self, HostLeave.self]),
            CommandGroup(
                name: "Emergency",
                subcommands: [
                    HostFence.self, HostConfirmDead.self, HostConfirmOff.self, HostClearHoldOut.self,
                    HostEmergencyDisable.self,
                ]
            ),
        ]
    )
}

/// A command that the daemon answers with one sentence.
protocol DaemonOrder: ParsableCommand {
    var connection: Connection { get }
    var output: Output { get }
}

extension DaemonOrder {
    /// Sends the command and prints the daemon's reply.
    func order<Command: AdminCommand>(_ command: Command) throws where Command.Reply == Accepted {
        let reply = try connection.ask(.daemon, command)
        try output.show(reply) { _ in reply.message }
    }
}
