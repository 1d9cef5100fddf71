import AdminProtocol
import ArgumentParser

/// `holdfast pool ha-disable` ([LEAVE-2]).
struct PoolDisable: DaemonOrder {
    static let configuration = CommandConfiguration(
        commandName: "ha-disable",
        abstract: "Turn high availability off for the whole pool.",
        discussion: """
            The pool decides a view that says *disabled*; each host disarms its watchdog when it adopts it. \
            Guests run on, and nothing is restarted until 'holdfast pool ha-enable'.

            With --for this host switches it on again after that time, also when it was rebooted meanwhile. Whoever \
            switches it on before, on any host, ends that.

            EXAMPLE: holdfast pool ha-disable --for 2h
            """
    )

    @Option(
        name: .customLong("for"),
        help: ArgumentHelp("Switch it on again after 30min, 2h.", valueName: "time")
    )
    var duration: Duration?

    @OptionGroup var asker: Operator
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        try confirmation.ask("No VM of this pool will be restarted until high availability is on again.")
        // Written down first, so that the pool is never left off by a command that was cut short.
        let rearming = try planRearming()
        try order(DisableCommand(by: asker.name))
        if let rearming, !output.json { print(rearming) }
    }

    /// Says what follows for switching on again; nil when there is nothing to say.
    ///
    /// Without a time nothing depends on the manager, so the pool can be switched off while it is down.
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
