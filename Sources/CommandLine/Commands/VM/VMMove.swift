import ArgumentParser
import ManagerAPI
import PoolModel

struct VMMove: RequestCommand {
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
    @Flag(help: "Return once the master has accepted, instead of waiting until the VM has moved.")
    var noWait = false

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        guard !cancel else { return try request(CancelMigrationRequest(name: name)) }
        let source = try connection.ask(.manager, VMListCommand()).vms.first { $0.name == name }?.host
        let migration = MigrateRequest(name: name, host: try connection.row(host), source: source)
        try request(migration)
        guard !noWait, waiting.wait > 0 else { return }
        let advice = "'holdfast history \(name) --steps' says why. The request stands until you pass --cancel"
        try connection.follow(migration, for: .seconds(900), output, advice: advice)
    }
}
