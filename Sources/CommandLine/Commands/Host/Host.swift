import ArgumentParser
import DaemonAPI
import ManagerAPI

/// `holdfast host`: commands that act on one host.
struct Host: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "List hosts, empty them for maintenance, or fence them.",
        subcommands: [HostEvacuate.self, HostLeave.self],
        groupedSubcommands: [
            CommandGroup(
                name: "Daily",
                subcommands: [HostList.self, HostMaintenance.self, HostWhatIf.self, HostSetting.self]
            ),
            CommandGroup(
                name: "Emergency",
                subcommands: [
                    HostFence.self, HostConfirmDead.self, HostConfirmOff.self, HostClearQuarantine.self,
                    HostEmergencyDisable.self,
                ]
            ),
        ]
    )
}

/// A command that the daemon answers with one sentence.
protocol OrderCommand: ParsableCommand {
    var connection: Connection { get }
    var output: Output { get }
}

extension OrderCommand {
    /// This host's name, for the history.
    var ownHost: String { (try? connection.ask(.daemon, StatusCommand()))?.host ?? "a host" }

    /// Sends the command and prints the daemon's reply.
    func order(_ command: some DaemonOrder) throws(CommandFailure) {
        try output.say(connection.ask(.daemon, command).message)
    }

    /// Gives the order to the daemon of `host`, or else of this host, and prints its reply.
    func order(_ kind: HostOrder, on host: String?, by name: String?) throws(CommandFailure) {
        guard let host, try connection.ask(.daemon, StatusCommand()).host != host else {
            return try order(kind.command(by: name))
        }
        _ = try connection.row(host)
        connection.printBlindness(output)
        try output.say(connection.ask(host, HostOrderRequest(host: host, order: kind), by: name).text)
    }
}
