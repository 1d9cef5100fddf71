import ArgumentParser
import DaemonAPI
import PoolModel

/// `holdfast host fence` ([FAULT-6]).
struct HostFence: OrderCommand {
    static let configuration = CommandConfiguration(
        commandName: "fence",
        abstract: "Have the pool stop a host and restart its protected VMs elsewhere.",
        discussion: """
            The pool goes on without the host. The host resets itself when it learns that, or when \
            it is cut off. The command exits with 0 once the host is fenced, even if it was dead \
            before. It refuses a host that has left, because such a host is not \
            armed. If you name this host, the command returns at once. To take a host out \
            without stopping its VMs, use 'holdfast host maintenance on' instead.

            EXAMPLE: holdfast host fence lab2
            """
    )

    @Argument(help: "The host, by its name in the pool.")
    var host: String

    @Option(help: ArgumentHelp("How many seconds to wait until it is fenced.", valueName: "seconds"))
    var wait: UInt16 = 600

    @Flag(help: "Return once the order is given; the host may still run then.")
    var noWait = false

    @OptionGroup var asker: Operator
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        // Skip the forecast with --yes: the fence may be urgent, and the manager may hang.
        let fall =
            confirmation.yes ? nil : connection.forecast(without: host).map { " Until it is back, \($0)." }
        try confirmation.ask("\(host) will be reset. Every guest on it will be killed.\(fall ?? "")")
        let command = FenceCommand(host: host, by: asker.name)
        let incarnations = try connection.ask(.daemon, IncarnationsCommand())
        // Just send the order if this host cannot follow it; a host never sees its own death certificate.
        guard incarnations.isActive, incarnations.own != host,
            let incarnation = incarnations.hosts.first(where: { $0.name == host }),
            !noWait || !incarnation.isMember
        else {
            try order(command)
            return connection.record("fence \(host)", by: asker.name)
        }
        guard incarnation.reason != .left || incarnation.isMember,
            incarnation.phase != .unguarded || incarnation.isCertified
        else {
            throw CommandFailure(
                .refused,
                "\(host) has no armed watchdog, so the pool cannot stop it; switch it off"
            )
        }
        if incarnation.isMember {
            _ = try connection.ask(.daemon, command)
            connection.record("fence \(host)", by: asker.name)
        }
        if noWait, !incarnation.isCertified {
            return try output.say("\(host) is removed already, and may still run")
        }
        var progress = ProgressBar(output)
        for _ in Polling(for: .seconds(Double(wait)), every: .milliseconds(100)) {
            let present = (try? connection.ask(.daemon, IncarnationsCommand())).flatMap { report in
                report.isActive ? report.hosts.first { $0.name == host } : nil
            }
            if let present, present.isCertified || present.number > incarnation.number {
                return try output.say("\(host) is fenced; 'holdfast why \(host)' shows the proof")
            }
            if present?.isMember == true, present?.phase == .member {
                progress.show("waiting for the pool to remove \(host)")
            }
            if present?.isMember == false { progress.show("waiting until \(host) must have stopped") }
        }
        throw CommandFailure(
            .timedOut,
            "\(host) is not fenced after \(wait) s, and may still run; see 'holdfast why \(host)'"
        )
    }
}
