import ArgumentParser
import ManagerAPI
import PoolModel

struct HostMaintenance: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "maintenance",
        abstract: "Empty a host and take it out of the pool, or bring it back.",
        discussion: """
            on: all VMs of the host migrate to other hosts, including unprotected VMs. Then the host leaves \
            the pool and disarms its watchdog. It can now reboot without causing restarts or alerts. The \
            request is refused if a VM cannot migrate, or if the pool could no longer tolerate the configured \
            failures. The refusal names each affected VM. A host in maintenance counts as one failure. \
            --dry-run makes the same checks and changes nothing.
            A migration waits for a running backup. If one fails three times, the command shows why and ends. \
            With --restart, a VM that cannot migrate is shut down and restarted on another host. A VM that \
            can run only on this host, such as one on a local disk, stays down until 'off'.

            off: the host joins again, and its VMs return.

            EXAMPLE: holdfast host maintenance on lab2 --dry-run
            EXAMPLE: holdfast host maintenance on && systemctl reboot
            EXAMPLE: holdfast host maintenance off lab2
            """
    )

    enum Switch: String, ExpressibleByArgument, CaseIterable {
        case on
        case off
    }

    @Argument(help: "on or off.")
    var state: Switch

    @Argument(help: "The host. (default: this one)")
    var host: String?

    @Flag(help: "Show where each VM would go, and change nothing.")
    var dryRun = false

    @Flag(help: "With 'on': shut down the VMs that cannot migrate; they start elsewhere, or after 'off'.")
    var restart = false
    @Flag(help: "With 'on': go on although the host serves storage that cannot do without it.")
    var ignoreStorage = false
    @Flag(inversion: .prefixedNo, help: "With 'off': migrate the evacuated VMs back.")
    var moveBack = true

    @Option(
        help: ArgumentHelp(
            "With 'on': show progress until the host has left, for at most this long.",
            valueName: "seconds"
        )
    )
    var untilLeft = 3600.0

    @Flag(help: "Return once the master has accepted, instead of waiting until the host has left or joined.")
    var noWait = false

    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws {
        guard !ignoreStorage || state == .on && !dryRun else {
            throw ValidationError("--ignore-storage works only with 'on', and not with --dry-run")
        }
        guard !(dryRun || restart) || state == .on else {
            throw ValidationError("--dry-run and --restart work only with 'on'")
        }
    }

    func run() throws {
        let target = try connection.host(host)
        let name = target.name
        if state == .on, let fall = connection.forecast(without: name) {
            output.printStep("without \(name), \(fall)")
        }
        if dryRun {
            var question = HostEvacuationCommand(host: name)
            question.restarts = restart
            let report = try connection.ask(.manager, question)
            connection.printBlindness(output)
            try output.show(report) { EvacuationText.of(report, $0) }
            if report.refusal != nil || report.steps.contains(where: { $0.target == nil }) {
                throw ExitCode(ExitStatus.refused.rawValue)
            }
            return
        }
        var change = MaintenanceRequest(host: target.row, isOn: state == .on)
        change.movesBack = moveBack
        change.restarts = restart
        change.ignoresDuty = ignoreStorage
        try request(change)
        guard untilLeft > 0, !noWait, waiting.wait > 0 else { return }
        let advice = "\(name) has not left yet, and keeps trying; see 'holdfast why \(name)'"
        do throws(CommandFailure) {
            try connection.showProgress(change, for: .seconds(untilLeft), output, advice: advice)
        } catch {
            guard state == .off else { throw error }
            // The maintenance is over even if the host is still off, so that is no failure.
            output.printStep(
                "\(name) has not joined after 30 s. Switch it on, or run 'holdfast status' there"
            )
        }
    }
}

enum EvacuationText {
    static func of(_ report: EvacuationReport, _ ink: Ink) -> String {
        var lines = report.steps.map { step in
            if step.target == report.host {
                return "\(ink.strong(step.vm)) is shut down, and started again when \(report.host) is back"
            }
            if let target = step.target {
                let how = step.isRestart ? "is shut down, and restarted on" : "goes to"
                return "\(ink.strong(step.vm)) \(how) \(target)"
                    + (step.waitsFor.map { ", once \($0) has ended" } ?? "")
            }
            return ink.bad("! ") + "\(step.vm) cannot leave: \(step.reason ?? "no host can run it")"
        }
        if lines.isEmpty { lines.append("no VM runs on \(report.host)") }
        if let notChecked = report.dutyNotChecked { lines.append(notChecked) }
        if let refusal = report.refusal { lines.append(ink.bad("! ") + "it would be refused: \(refusal)") }
        return lines.joined(separator: "\n")
    }
}
