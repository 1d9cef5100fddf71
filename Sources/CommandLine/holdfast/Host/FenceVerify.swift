import ArgumentParser
import DaemonAPI
import LinuxPlatform
import ManagerAPI
import PoolModel

/// `holdfast fence verify` ([DEAD-6]).
struct FenceVerify: VMRequest {
    static let configuration = CommandConfiguration(
        commandName: "verify",
        abstract: "Empty a host, and see that its fence agents switch this very host off.",
        discussion: """
            An agent's word shortens a recovery only after this has passed with exactly its options. The \
            host's VMs migrate away. Then each level of agents switches it off. It must fall silent at once, \
            stay off, and return with a new boot when it is switched on. Its VMs do not move back.

            An agent with a wrong address or outlet switches another machine off.

            EXAMPLE: holdfast fence verify lab2
            """
    )

    @Argument(help: "The host, by its name in the pool; not this host.")
    var host: String

    @Option(help: ArgumentHelp("Only this level. (default: each one)", valueName: "number"))
    var level: Int?

    @OptionGroup var confirmation: Confirmation
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        // This refuses a host without agents, and this host.
        let all = try connection.ask(.manager, FenceTestCommand(host: host, trustsAgain: false)).levels
        let numbers = all.map(\.level).filter { level == nil || level == $0 }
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
        var progress = ProgressBar(output)
        try setMaintenance(true)
        var failure: CommandFailure?
        do throws(CommandFailure) {
            for number in numbers { try verify(number, &progress) }
        } catch { failure = error }
        do throws(CommandFailure) { try setMaintenance(false) } catch {
            // That another machine may be off matters most.
            guard failure != nil else { throw error }
            StandardError.write("holdfast: \(host) may still be in maintenance; see 'holdfast host list'\n")
        }
        if let failure { throw failure }
        try FenceListReport(levels: levels()).show(output)
    }

    private func levels() throws(CommandFailure) -> [FenceListReport.Level] {
        try connection.ask(.manager, FenceListCommand()).levels.filter { $0.host == host }
    }

    private func setMaintenance(_ isOn: Bool) throws(CommandFailure) {
        var command = HostMaintenanceCommand(host: host, isOn: isOn)
        command.staysMember = true
        command.by = asker.name
        let status = try handIn(command, wait: max(waiting.wait, 120))
        guard status.state == .pending else { return }
        throw CommandFailure(
            .timedOut,
            "the request \(status.message); 'holdfast host maintenance off \(host)' ends it"
        )
    }

    private func verify(_ number: Int, _ progress: inout ProgressBar) throws(CommandFailure) {
        let clock = BootClock()
        let deadline = clock.now() + .seconds(3600)
        // The manager refuses until the host is empty.
        while true {
            do throws(CommandFailure) {
                _ = try connection.ask(.manager, FenceVerifyCommand(host: host, level: number))
                break
            } catch {
                guard error.status == .refused, clock.now() < deadline else { throw error }
                let report = try connection.ask(.manager, HostEvacuationCommand(host: host))
                progress.show("emptying \(host): \(report.steps.count) VMs are left")
            }
            clock.sleep(until: clock.now() + .milliseconds(500))
        }
        while let found = try levels().first(where: { $0.level == number }) {
            guard let step = found.verificationStep else {
                guard
                    let why = found.verificationError
                        ?? (found.isVerified ? nil : "this host's manager has restarted")
                else { return }
                throw CommandFailure(
                    .refused,
                    "level \(number) of \(host) is not verified: \(why). Check that every host has power"
                )
            }
            progress.show("level \(number): \(step)")
            clock.sleep(until: clock.now() + .milliseconds(250))
        }
    }
}
