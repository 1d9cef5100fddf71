import ArgumentParser
import DaemonAPI

/// `holdfast host stay`: cancels a `leave`.
struct HostStay: DaemonOrder {
    static let configuration = CommandConfiguration(
        commandName: "stay",
        abstract: "Cancel a 'host leave' that has not finished yet.",
        discussion: """
            If the host has already left, run 'systemctl restart holdfastd' to make it join again.

            EXAMPLE: holdfast host stay
            """
    )

    @OptionGroup var asker: Operator
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws { try order(StayCommand(by: asker.name)) }
}
