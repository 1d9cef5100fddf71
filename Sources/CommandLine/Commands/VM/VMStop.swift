import ArgumentParser
import ManagerAPI

struct VMStop: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "stop",
        abstract: "Stop VMs ('vm shutdown' is the same); they stay off until you start them.",
        discussion: """
            The guest is asked to shut down. It is killed if it still runs after the pool's stop-grace. The \
            default is one minute; to change it, run for example 'holdfast pool set stop-grace=10min'.

            EXAMPLE: holdfast vm stop web database
            """,
        aliases: ["shutdown"]
    )

    @OptionGroup var vms: VMNames

    @Flag(help: "Kill the guest without asking it to shut down.")
    var force = false

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws { try request(forEach: vms.names, { StopRequest(name: $0, isForced: force) }) }
}
