import ArgumentParser
import DaemonAPI

/// `holdfast pool force-form` ([JOIN-4]).
struct PoolForceForm: OrderCommand {
    static let configuration = CommandConfiguration(
        commandName: "force-form",
        abstract: "Let the pool go on although some of its hosts may still run.",
        discussion: """
            After a full outage the pool forms by itself once every member of the last view has come back or \
            is certified dead. Use this command if a member will never return and nothing can prove that it is \
            dead. If a missing member still runs guests, they will run twice. Prefer 'holdfast host \
            confirm-dead HOST' for each missing member.

            EXAMPLE: holdfast pool force-form --by "Ada Lovelace"
            """
    )

    @OptionGroup var asker: Operator
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let name = try asker.answerable()
        try confirmation.ask(
            """
            You confirm that no other member of the last liveset has power or runs anything.
            If that is wrong, VMs run twice and their disks are destroyed. On record: \(name).
            """
        )
        try order(ForceFormCommand(isConfirmed: true, by: name))
        connection.record("form the pool by force", by: name)
    }
}
