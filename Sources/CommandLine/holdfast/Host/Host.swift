import ArgumentParser
import DaemonAPI

/// `holdfast host`: commands that act on one host.
struct Host: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "List hosts, take them out of the liveset, or confirm that they are dead.",
        subcommands: [
            HostList.self, HostSetting.self, HostMaintenance.self, HostWhatIf.self, HostFence.self,
            HostLeave.self,
            HostEvacuate.self,
            HostStay.self,
            HostConfirmDead.self,
            HostConfirmOff.self,
            HostClearHoldOut.self, HostEmergencyDisable.self,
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
