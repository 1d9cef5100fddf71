import AdminProtocol
import ArgumentParser

/// `holdfast host confirm-dead` ([DEAD-5]).
struct HostConfirmDead: DaemonOrder {
    static let configuration = CommandConfiguration(
        commandName: "confirm-dead",
        abstract: "Answer with your name for it that a host is dead, so that its VMs may be restarted.",
        discussion: """
            Only ever needed where nothing else can prove it, such as after an emergency disable or a full \
            outage. If the host is not dead its VMs will run twice and their disks will be destroyed: \
            pull its power cord first. Your name and the time are kept with every restart that rests on it.

            On a host that waits because it may have a clone, its own name says that no other host has that name, and \
            that no earlier life of it runs anything.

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
            You say that \(host) has no power, runs nothing and writes to no disk. If it is this host: that no other
            host has its name, and that no earlier life of it runs anything.
            If that is wrong its VMs run twice and their disks are destroyed. On record: \(name).
            """
        )
        try order(ConfirmDeadCommand(host: host, by: name))
    }
}
