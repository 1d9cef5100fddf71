import ArgumentParser
import AdminProtocol

/// `holdfast vm stop`.
struct VMStop: VMRequest {
    static let configuration = CommandConfiguration(
        commandName: "stop",
        abstract: "Stop a VM ('vm shutdown' is the same); it stays off until it is started again.",
        discussion: """
            Its guest is asked to shut down, and stopped when it has not done so within the pool's stop-grace: a \
            minute, unless 'holdfast pool set stop-grace=10min' says otherwise.

            EXAMPLE: holdfast vm stop database
            """,
        aliases: ["shutdown"]
    )

    @Argument(help: "The VM.")
    var name: String

    @Flag(help: "Without asking the guest to shut down.")
    var force = false

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        var command = VMStopCommand(vm: name)
        command.force = force
        command.by = asker.name
        try request(command)
    }
}
