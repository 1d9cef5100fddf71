import ArgumentParser
import ManagerAPI

/// `holdfast host clear-quarantine` ([FAULT-7], [FAULT-8]).
struct HostClearQuarantine: OrderCommand {
    static let configuration = CommandConfiguration(
        commandName: "clear-quarantine",
        abstract: "Let a host join again although it was removed, or fenced itself, too often.",
        discussion: """
            First find out why it failed so often: run 'holdfast why' with the name of the host.

            EXAMPLE: holdfast host clear-quarantine lab2
            """
    )

    @Argument(help: "The host. (default: this one)")
    var host: String?

    @OptionGroup var asker: Operator
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        try order(.clearQuarantine, on: host, by: asker.name)
        connection.record("let \(host ?? ownHost) join again", by: asker.name)
    }
}
