import ArgumentParser
import DaemonAPI

/// `holdfast host confirm-dead` ([DEAD-5]).
struct HostConfirmDead: OrderCommand {
    static let configuration = CommandConfiguration(
        commandName: "confirm-dead",
        abstract: "Confirm that a host is dead, so that its VMs can be restarted.",
        discussion: """
            Use this only when the pool cannot prove that the host is dead, for example after an emergency \
            disable or a full outage. If the host is not dead, its VMs will run twice and their disks will be \
            destroyed. An isolated host answers no ping, so pull its power cord first. Your name and the time \
            are recorded with every restart that relies on this.

            If this host waits because it may have a clone, give its own name. You then confirm that no other \
            host has this name, and that no earlier incarnation of this host runs anything.

            EXAMPLE: holdfast host confirm-dead lab3 --by "Ada Lovelace"
            """
    )

    @Argument(help: "The host, by its name in the pool.")
    var host: String

    @OptionGroup var asker: Operator
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let name = try asker.answerable()
        try confirmation.ask(
            """
            You confirm that \(host) has no power, runs nothing and writes to no disk.
            An isolated host answers no ping, and its VMs still run.
            If it is this host, you confirm that no other host has its name, and that no earlier run of it goes on.
            If that is wrong, its VMs run twice and their disks are destroyed. On record: \(name).
            """
        )
        try order(ConfirmDeadCommand(host: host, by: name))
        connection.record("confirm that \(host) is dead", by: name)
    }
}
