import ArgumentParser
import ManagerAPI

struct VMRestart: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "restart",
        abstract: "Shut VMs down, and start them again.",
        discussion: """
            Each guest is asked to shut down, and is killed if it still runs after the pool's stop-grace. It \
            then starts in a new emulator, so changes of its definition take effect. It keeps its host if it \
            can. Several VMs restart at the same time. The pool goes on if this command is interrupted.

            EXAMPLE: holdfast vm restart web database
            """
    )

    @OptionGroup var vms: VMNames
    @Flag(help: "Kill the guest without waiting for it to shut down.")
    var force = false
    @Flag(help: "Return once the master has accepted, instead of waiting until the VM runs again.")
    var noWait = false

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let all = try connection.requireVMs(vms.names).vms
        try request(
            forEach: vms.names,
            { name in
                RestartRequest(name: name, orderID: all.first { $0.name == name }?.orderID, isForced: force)
            },
            advice: noWait ? nil : { "'\($0)' has not restarted yet, and the pool keeps trying" }
        )
    }
}
