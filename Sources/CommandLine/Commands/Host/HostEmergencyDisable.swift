import ArgumentParser
import ManagerAPI

/// `holdfast host emergency-ha-disable` ([LEAVE-2]).
struct HostEmergencyDisable: OrderCommand {
    static let configuration = CommandConfiguration(
        commandName: "emergency-ha-disable",
        abstract: "Disarm only one host, without the statefile. Its guests keep running unguarded.",
        discussion: """
            This is the last resort when the statefile is permanently lost and guests must not be reset. The \
            host announces that it is unguarded. It disarms once the statefile or the disk of every \
            other host records that. After that, the pool restarts its VMs only when it sees the host reboot \
            or you run 'holdfast host confirm-dead'. A host that cannot deliver the announcement stays armed, \
            because the others would restart its VMs. Its lease then expires as usual. If the statefile works, \
            use 'holdfast pool ha-disable' to turn high availability off for the pool.

            EXAMPLE: holdfast host emergency-ha-disable --by "Ada Lovelace"
            """
    )

    @Argument(help: "The host; another one can be reached only through the statefile. (default: this one)")
    var host: String?

    @OptionGroup var asker: Operator
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let name = try asker.answerable()
        try confirmation.ask(
            """
            \(host ?? "This host") will run without its watchdog. If it hangs or loses its disks,
            nothing stops it and nobody restarts its VMs. On record: \(name).
            """
        )
        try order(.emergencyDisable, on: host, by: name)
        connection.record("disable high availability on \(host ?? ownHost) in an emergency", by: name)
    }
}
