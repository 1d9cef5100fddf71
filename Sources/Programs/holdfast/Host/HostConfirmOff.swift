import AdminProtocol
import ArgumentParser

/// `holdfast host confirm-off` ([DEAD-4]).
struct HostConfirmOff: DaemonOrder {
    static let configuration = CommandConfiguration(
        commandName: "confirm-off",
        abstract:
            "Report that a fence agent saw a host's power off, or that its access to the disks is revoked.",
        discussion: """
            This command is for scripts that control a power switch, a management board or a storage target. \
            It only shortens the wait for the death certificate. Report only what the device confirmed, never \
            what it was asked to do.

            EXAMPLE: holdfast host confirm-off lab3 --by ipmi --yes
            """
    )

    @Argument(help: "The host, by its name in the pool.")
    var host: String

    @OptionGroup var asker: Operator
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        try confirmation.ask(
            "You confirm that \(host) is off. Its VMs will be restarted at once."
        )
        // A host in maintenance has left, so only first starts wait for it. A hung manager must not delay the
        // rest.
        do { try order(ConfirmOffCommand(host: host, by: asker.name)) } catch {
            let report = try? connection.ask(.manager, HostEvacuationCommand(host: host))
            guard report?.isInMaintenance == true, report?.isMember == false else { throw error }
            var command = HostMaintenanceCommand(host: host, isOn: true)
            (command.confirmsOff, command.by) = (true, asker.name)
            try output.show(connection.ask(.manager, command)) { _ in
                "first starts of VMs no longer wait for \(host)"
            }
        }
    }
}
