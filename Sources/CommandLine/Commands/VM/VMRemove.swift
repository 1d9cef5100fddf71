import ArgumentParser
import ManagerAPI

struct VMRemove: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Remove stopped VMs from the pool.",
        discussion: """
            No disk is touched, and each VM stays defined on its host. Unlike 'holdfast vm release', this needs \
            no answer from that host.

            EXAMPLE: holdfast vm remove scratch
            """
    )

    @OptionGroup var vms: VMNames

    @OptionGroup var confirmation: Confirmation
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let names = vms.names.joined(separator: ", ")
        try confirmation.ask("The pool will forget \(names), with all settings.")
        try request(forEach: vms.names, { RemoveRequest(name: $0) })
    }
}
