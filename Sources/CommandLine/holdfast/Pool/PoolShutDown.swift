import ArgumentParser
import Glibc
import LinuxPlatform
import ManagerAPI
import PoolModel

/// `holdfast pool shutdown`.
struct PoolShutDown: VMRequest {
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
        var command = HostMaintenanceCommand(
            host: try connection.ask(.manager, ManagerStatusCommand()).host,
            isOn: !cancel
        )
        command.poolShutdown = PoolShutdown(limitSeconds: try limitSeconds(), powersOff: poweroff)
        command.by = asker.name
        guard !cancel else { return try request(command) }
        var running = try runningVMs()
        try confirmation.ask(
            "This stops \(running.count) VMs" + (poweroff ? ", and powers off every host of the pool." : ".")
        )
        try request(command)
        guard waiting.wait > 0 else { return }
        let seconds =
            try limitSeconds() ?? connection.ask(.manager, PoolGetCommand()).shutdownLimitSeconds
            ?? RecordSettings.defaultShutdownLimitSeconds
        let begun = BootClock().now()
        while !running.isEmpty {
            guard BootClock().now() - begun < .seconds(Double(seconds + 20)) else {
                throw CommandFailure(
                    .timedOut,
                    "\(running.joined(separator: ", ")) did not stop within \(seconds) s; see 'holdfast vm list'"
                )
            }
            usleep(200_000)
            let left = try runningVMs()
            for vm in running where !left.contains(vm) && !output.json { print("\(vm) is off") }
            fflush(nil)
            running = left
        }
        if !output.json {
            print(
                poweroff
                    ? "all VMs are off; the hosts power off" : "all VMs are off; the hosts may be shut down"
            )
        }
    }

    private func runningVMs() throws(CommandFailure) -> [String] {
        try connection.ask(.manager, VMListCommand()).vms.filter { $0.host != nil }.map(\.name)
    }
}
