import ArgumentParser
import ManagerAPI
import PoolModel

struct PoolShutDown: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "shutdown",
        abstract: "Stop all VMs in reverse order, then power off all hosts; for a UPS.",
        discussion: """
            The last restart group stops first. A guest that needs more than its share of the limit is killed. \
            The hosts power off when all VMs of the pool have stopped. High availability stays on: at the next \
            boot the VMs start again in their order.

            The shutdown goes on if this command is interrupted. It needs a master and the statefile, so shut the \
            storage down last.

            EXAMPLE: holdfast pool shutdown --limit 2min --yes
            """
    )

    @Option(
        help: ArgumentHelp(
            "How long all VMs together may take. (default: the pool's shutdown-limit)",
            valueName: "time"
        )
    )
    var limit: String?
    @Flag(inversion: .prefixedNo, help: "Power the hosts off at the end.") var poweroff = true
    @Flag(help: "Take back a shutdown on the hosts that still run; the VMs start again.") var cancel = false
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    private func limitSeconds() throws(ValidationError) -> Int? {
        guard let limit else { return nil }
        do throws(SettingError) {
            return try RecordSettings().applying(["shutdown-limit": limit]).shutdownLimitSeconds
                ?? RecordSettings.defaultShutdownLimitSeconds
        } catch { throw ValidationError(error.description) }
    }

    func validate() throws { _ = try limitSeconds() }

    func run() throws {
        guard !cancel else { return try request(PoolShutdownRequest(nil)) }
        let shutdown = PoolShutdownRequest(
            PoolShutdown(limitSeconds: try limitSeconds(), powersOff: poweroff)
        )
        let count = try connection.ask(.manager, VMListCommand()).vms.count { $0.host != nil }
        try confirmation.ask(
            "This stops \(count) VMs" + (poweroff ? ", and powers off every host of the pool." : ".")
        )
        try request(shutdown)
        guard waiting.wait > 0 else { return }
        let seconds =
            try limitSeconds() ?? connection.ask(.manager, PoolGetCommand()).shutdownLimitSeconds
            ?? RecordSettings.defaultShutdownLimitSeconds
        let advice = "they did not stop within \(seconds) s; see 'holdfast vm list'"
        try connection.showProgress(shutdown, for: .seconds(Double(seconds + 20)), output, advice: advice)
    }
}
