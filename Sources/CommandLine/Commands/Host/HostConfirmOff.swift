import ArgumentParser
import DaemonAPI
import ManagerAPI

/// `holdfast host confirm-off` ([DEAD-4]).
struct HostConfirmOff: OrderCommand, RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "confirm-off",
        abstract:
            "Report that a fence agent saw a host's power off, or that its access to the disks is revoked.",
        discussion: """
            This command is for scripts that control a power switch, a management board or a storage target. \
            It only shortens the wait for the death certificate. Report only what the device confirmed, never \
            what it was asked to do.

            After 'pool import', it also tells the pool that a host of the export runs none of its VMs.

            EXAMPLE: holdfast host confirm-off lab3 --by ipmi --yes
            """
    )

    @Argument(help: "The host, by its name in the pool.")
    var host: String

    @OptionGroup var asker: Operator
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        try confirmation.ask(
            "You confirm that \(host) is off. Its VMs will be restarted at once."
                + "\nAn isolated host answers no ping, and its VMs still run."
        )
        let word = ConfirmOffRequest(name: host)
        if (try? connection.ask(.manager, VMListCommand()))?.awaitedHosts?.contains(host) == true {
            try request(word)
            // Go on to tell the daemon only if the host is in this pool's liveset.
            guard try connection.ask(.daemon, StatusCommand()).liveset.contains(host) else { return }
        }
        let outcome = Result { try order(ConfirmOffCommand(host: host, by: asker.name)) }
        // Tell the master too: first starts of VMs wait for a host in maintenance, even outside the liveset.
        let report = try? connection.ask(.manager, HostEvacuationCommand(host: host))
        guard report?.isInMaintenance == true, report?.isMember == false else { return try outcome.get() }
        let status = try submit(word)
        if case .failure = outcome { try conclude(status) }
    }
}
