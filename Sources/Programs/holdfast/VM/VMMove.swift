import ArgumentParser
import AdminProtocol

/// `holdfast vm migrate`.
struct VMMove: VMRequest {
    static let configuration = CommandConfiguration(
        commandName: "migrate",
        abstract: "Move a running VM to another host.",
        discussion: """
            The master picks the host unless one is named. The VM runs on until its new host has everything; \
            a move that is cut off leaves it where it is.

            EXAMPLE: holdfast vm migrate database --host lab2
            """
    )

    @Argument(help: "The VM.")
    var name: String

    @Option(help: "The host to move it to.")
    var host: String?

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        var command = VMMoveCommand(vm: name)
        command.host = host
        command.by = asker.name
        try request(command)
    }
}
