import ArgumentParser
import LinuxPlatform
import ManagerAPI
import PoolModel

/// `holdfast fence verify` ([DEAD-6]).
struct FenceVerify: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify",
        abstract: "Empty a host, and see that its fence agents switch this very host off.",
        discussion: """
            An agent's word shortens a recovery only after this has passed with exactly its options. The \
            host's VMs migrate away. Then each level of agents switches it off. It must fall silent at once, \
            stay off, and return with a new boot when it is switched on. Its VMs do not move back. The \
            pool goes on if this command is interrupted.

            An agent with a wrong address or outlet switches another machine off.

            EXAMPLE: holdfast fence verify lab2
            """
    )

    @Argument(help: "The host, by its name in the pool.")
    var host: String

    @Option(help: ArgumentHelp("Only this level. (default: each one)", valueName: "number"))
    var level: Int?

    @OptionGroup var confirmation: Confirmation
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let numbers = try connection.levels(of: host).map(\.level).filter { level == nil || level == $0 }
        guard !numbers.isEmpty else {
            throw CommandFailure(.missing, "\(host) has no agent of level \(level ?? 0)")
        }
        let before = try connection.ask(.manager, HostEvacuationCommand(host: host))
        guard !before.isInMaintenance else {
            throw CommandFailure(
                .refused,
                "\(host) is in maintenance; run 'holdfast host maintenance off \(host)' first"
            )
        }
        if let stuck = before.refusal ?? (before.isMember ? nil : "it is not a member") {
            throw CommandFailure(
                .refused,
                "nothing was switched, because \(host) cannot be emptied: \(stuck)"
            )
        }
        let warning =
            "The VMs of \(host) migrate away, and its fence agents switch it off and on.\nAn agent with a wrong address"
            + " or outlet switches ANOTHER machine off, with all its VMs."
        if confirmation.yes, !output.json { print(warning) }
        try confirmation.ask(warning)
        let sequence = SequenceRequest(
            verifying: host,
            row: try connection.host(host).row,
            levels: numbers,
            tester: try connection.tester(of: host),
            token: String(KernelRandom.bits64(), radix: 36)
        )
        try run(sequence, advice: "'holdfast fence list' shows the outcome")
        // Wait for the tester's report, which reaches this host a moment later.
        for _ in Polling(for: .seconds(3))
        where try connection.levels(of: host).allSatisfy({ $0.isVerified || !numbers.contains($0.level) }) {
            break
        }
        try FenceListReport(levels: connection.levels(of: host)).show(output)
    }
}
