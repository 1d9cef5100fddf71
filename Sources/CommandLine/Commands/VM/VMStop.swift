import ArgumentParser
import ManagerAPI

struct VMStop: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "stop",
        abstract: "Stop a VM ('vm shutdown' is the same); it stays off until it is started again.",
        discussion: """
            The guest is asked to shut down. It is killed if it still runs after the pool's stop-grace. The \
            default is one minute; to change it, run for example 'holdfast pool set stop-grace=10min'.

            EXAMPLE: holdfast vm stop database
            """,
        aliases: ["shutdown"]
    )

    @Argument(help: "The VM.")
    var name: String

    @Flag(help: "Kill the guest without asking it to shut down.")
    var force = false

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws { try request(StopRequest(name: name, isForced: force)) }
}
