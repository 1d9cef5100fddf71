import ArgumentParser
import ManagerAPI
import PoolModel

struct VMMove: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "migrate",
        abstract: "Migrate VMs to other hosts.",
        discussion: """
            The master picks the host unless you name one. The VM keeps running during the migration. If the \
            migration is interrupted, the VM stays on its current host. A busy guest is slowed down until the \
            migration converges. It is cancelled after the pool's migration-limit.

            For a libvirt VM that is off, the command moves its definition to the host that you name.

            EXAMPLE: holdfast vm migrate database --host lab2
            """
    )

    @OptionGroup var vms: VMNames

    @Option(help: "The destination host.")
    var host: String?
    @Flag(help: "Abort the migration; the VM stays where it is.")
    var cancel = false
    @Flag(help: "Return once the master has accepted, instead of waiting until the VM has moved.")
    var noWait = false

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        guard !cancel else { return try request(forEach: vms.names, { CancelMigrationRequest(name: $0) }) }
        let all = try connection.ask(.manager, VMListCommand()).vms
        let row = try connection.row(host)
        try request(
            forEach: vms.names,
            { name in MigrateRequest(name: name, host: row, source: all.first { $0.name == name }?.host) },
            advice: noWait
                ? nil
                : { "'holdfast history \($0) --steps' says why. The request stands until you pass --cancel" }
        )
    }
}
