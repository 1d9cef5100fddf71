import ArgumentParser
import ManagerAPI

struct VMRemove: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Remove a stopped VM from the pool.",
        discussion: """
            Its disks are not touched. It stays defined on its home. Unlike 'holdfast vm release', this needs \
            no answer from that host.

            EXAMPLE: holdfast vm remove scratch
            """
    )

    @Argument(help: "The VM.")
    var name: String

    @OptionGroup var confirmation: Confirmation
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        try confirmation.ask("The pool will forget \(name): how to run it, and how it is protected.")
        try request(RemoveRequest(name: name))
    }
}
