import ArgumentParser
import DaemonAPI

/// `holdfast pool set-master` ([VIEW-6]).
struct PoolSetMaster: OrderCommand {
    static let configuration = CommandConfiguration(
        commandName: "set-master",
        abstract: "Make another host the master, which restarts VMs.",
        discussion: """
            The host must be a member that can access the statefile. VMs keep running while the master changes.

            EXAMPLE: holdfast pool set-master lab2
            """
    )

    @Argument(help: "The host, by its name in the pool.")
    var host: String

    @OptionGroup var asker: Operator
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        try order(MoveMasterCommand(host: host, by: asker.name))
        connection.record("make \(host) master", by: asker.name)
    }
}
