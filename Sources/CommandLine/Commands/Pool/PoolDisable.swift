import ArgumentParser
import DaemonAPI
import Health
import LinuxPlatform
import ManagerAPI
import PoolModel

/// `holdfast pool ha-disable` ([LEAVE-2]).
struct PoolDisable: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ha-disable",
        abstract: "Turn high availability off for the whole pool.",
        discussion: """
            Each host disarms its watchdog, and the command waits up to 10 s for that. \
            Guests keep running, and nothing is restarted until 'holdfast pool ha-enable'.

            With --for, this host turns high availability on again after that time, even if it reboots in \
            between. Turning it on earlier, from any host, cancels the timer.

            EXAMPLE: holdfast pool ha-disable --for 2h
            """
    )

    @Option(
        name: .customLong("for"),
        help: ArgumentHelp("Turn it on again after this time, for example 30min or 2h.", valueName: "time")
    )
    var duration: Duration?

    @OptionGroup var asker: Operator
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        try confirmation.ask("No VM of this pool will be restarted until high availability is on again.")
        // Save the timer first, so that an interrupted command never leaves the pool disabled.
        let rearming = try planRearming()
        // Record it first, because afterwards there is no master.
        connection.record("switch high availability off", by: asker.name, wait: 2)
        _ = try connection.ask(.daemon, DisableCommand(by: asker.name))
        try output.say(outcome())
        if let rearming, !output.json { print(rearming) }
    }

    /// Waits for the hosts, or a `ha-enable` right after this command would find the pool still on.
    private func outcome() -> String {
        let clock = BootClock()
        let deadline = clock.now() + .seconds(10)
        while true {
            // The request was taken, so a daemon that restarts now is no error.
            if let status = try? connection.ask(.daemon, StatusCommand()), status.poolState == .disabled,
                !status.hosts.contains(where: { $0.phase == .member && status.sees($0) })
            {
                return "high availability is off"
            }
            guard clock.now() < deadline else {
                return "the request stands, but not every host has disarmed yet; see 'holdfast status'"
            }
            clock.sleep(until: clock.now() + .milliseconds(200))
        }
    }

    /// Sets or clears the timer that enables the pool again, and returns any message for the operator.
    ///
    /// Without `--for` the manager is optional, so the pool can be disabled while the manager is down.
    private func planRearming() throws(CommandFailure) -> String? {
        let command = RearmCommand(afterSeconds: duration?.seconds, by: asker.name)
        do throws(CommandFailure) {
            let reply = try connection.ask(.manager, command)
            return duration == nil ? nil : reply.message
        } catch {
            guard duration == nil else { throw error }
            return "An earlier 'ha-disable --for' of this host may still switch it on again: \(error.message)"
        }
    }

    /// A time on the command line: `90s`, `30min`, `2h`.
    struct Duration: ExpressibleByArgument {
        let seconds: Int

        init?(argument: String) {
            let digits = argument.prefix { $0.isASCII && $0.isNumber }
            guard let count = Int(digits), (1...100_000).contains(count) else { return nil }
            switch argument.dropFirst(digits.count) {
            case "s": seconds = count
            case "min": seconds = count * 60
            case "h": seconds = count * 3600
            default: return nil
            }
        }
    }
}
