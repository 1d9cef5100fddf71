import ArgumentParser
import Foundation
import ManagerAPI

/// `holdfast vm migrate`.
struct VMMove: VMRequest {
    static let configuration = CommandConfiguration(
        commandName: "migrate",
        abstract: "Migrate a VM to another host.",
        discussion: """
            The master picks the host unless you name one. The VM keeps running during the migration. If the \
            migration is interrupted, the VM stays on its current host. A busy guest is slowed down until the \
            migration converges. It is cancelled after the pool's migration-limit.

            For a libvirt VM that is off, the command moves its definition to the host that you name.

            EXAMPLE: holdfast vm migrate database --host lab2
            """
    )

    @Argument(help: "The VM.")
    var name: String

    @Option(help: "The destination host.")
    var host: String?
    @Flag(help: "Abort the migration; the VM stays where it is.")
    var cancel = false

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        guard !cancel else {
            var command = VMSetCommand(VMSettingsChange(name: name))
            (command.change.cancelsMove, command.by) = (true, asker.name)
            return try request(command)
        }
        var command = VMMoveCommand(vm: name)
        command.host = host
        command.by = asker.name
        try request(command)
        // The next command is often a start on the new home.
        for _ in 0..<Int(waiting.wait * 5) {
            let vm = try connection.ask(.manager, VMListCommand()).vms.first { $0.name == name }
            guard vm?.host == nil, vm?.awaitsHome == true else { return }
            usleep(200_000)
        }
    }
}
