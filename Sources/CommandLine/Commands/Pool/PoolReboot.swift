import ArgumentParser
import DaemonAPI
import LinuxPlatform
import ManagerAPI
import PoolModel

struct PoolReboot: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "reboot",
        abstract: "Reboot the hosts one at a time, while their VMs keep running.",
        discussion: """
            The pool empties a host, reboots it, waits until it and its storage are healthy, and brings its VMs \
            back. Then it takes the next one, and this host last. It stops at the first problem, \
            and when high availability is switched off.

            The pool goes on if this command is interrupted. --status shows the progress, on any host.

            EXAMPLE: holdfast pool reboot --dry-run
            EXAMPLE: holdfast pool reboot lab2 lab3 --yes
            """
    )

    @Argument(help: ArgumentHelp("The hosts, in this order. (default: all)", valueName: "host"))
    var hosts: [String] = []
    @Flag(help: "Show where each VM would go, and change nothing.") var dryRun = false
    @Flag(help: "Shut down the VMs that cannot migrate; they start elsewhere, or after the reboot.")
    var restart = false
    @Flag(help: "Return once the pool has begun.") var noWait = false
    @Flag(help: "Follow the reboots that are under way, or say how the last ones ended.") var status = false
    @Flag(help: "Reboot no further host; the one whose turn it is finishes.") var cancel = false
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    /// What `--dry-run` prints.
    struct Plan: Codable { var hosts: [EvacuationReport] }

    func validate() throws {
        guard Set(hosts).count == hosts.count else { throw ValidationError("a host is named twice") }
        guard [cancel, status, !hosts.isEmpty || dryRun].count(where: \.self) <= 1 else {
            throw ValidationError("--cancel and --status each stand alone")
        }
    }

    func run() throws {
        let last = try lastSequence().flatMap { $0.request.kind == .reboot ? $0 : nil }
        let present = last?.progress.state == .done || last?.progress.state == .failed ? nil : last
        if status {
            guard let last else {
                throw CommandFailure(
                    .refused,
                    "the pool knows of no reboots; 'holdfast history' has earlier ones"
                )
            }
            return try finish(last.request)
        }
        if cancel {
            if let ended = last?.progress, ended.state == .failed {
                return try output.say("no further host is rebooted: \(ended.message)")
            }
            guard let present else { throw CommandFailure(.refused, "the pool does not reboot its hosts") }
            return try request(CancelSequenceRequest(token: present.request.token))
        }
        if let present, hosts.isEmpty, !dryRun {
            output.printStep("\(present.by) has begun the reboots already")
            return try finish(present.request)
        }
        let plan = try plan()
        guard !dryRun else {
            try output.show(plan) { ink in
                plan.hosts.map {
                    "\(ink.strong($0.host)):\n  " + EvacuationText.of($0, ink).replacing("\n", with: "\n  ")
                }
                .joined(separator: "\n")
            }
            if plan.hosts.contains(where: { $0.refusal != nil }) {
                throw ExitCode(ExitStatus.refused.rawValue)
            }
            return
        }
        if let stuck = plan.hosts.first(where: { $0.refusal != nil }) {
            throw CommandFailure(.refused, "no host was rebooted: \(stuck.refusal ?? "")")
        }
        let names = plan.hosts.map(\.host)
        let forecast = names.lazy.compactMap { connection.forecast(without: $0) }.first.map {
            " Meanwhile, \($0)."
        }
        let restarted = plan.hosts.flatMap(\.steps).filter(\.isRestart).map(\.vm)
        try confirmation.ask(
            "\(names.joined(separator: ", ")) are rebooted, one at a time.\(forecast ?? "")"
                + (restarted.isEmpty
                    ? "" : " These VMs are shut down for it: \(restarted.joined(separator: ", ")).")
        )
        let steps = try names.map { name in
            var step = MaintenanceRequest(host: try connection.host(name).row, isOn: true)
            (step.rebootsFrom, step.restarts) = ("", restart)
            return step
        }
        let sequence = SequenceRequest(
            .reboot,
            token: String(KernelRandom.bits64(), radix: 36),
            steps: steps
        )
        let answer = try submit(sequence, waitingAtLeast: 15)
        guard !noWait, answer.state == .accepted else { return try conclude(answer) }
        output.printStep(answer.message)
        try finish(sequence)
    }

    /// A host that has just rebooted needs some seconds to read the pool record.
    private func lastSequence() throws(CommandFailure) -> SequenceCommand.Report? {
        for _ in Polling(for: .seconds(30)) {
            do { return try connection.ask(.manager, SequenceCommand()).last } catch {
                guard error.code == AdminErrorCode.notReady.rawValue else { throw error }
            }
        }
        return try connection.ask(.manager, SequenceCommand()).last
    }

    private func finish(_ sequence: SequenceRequest) throws(CommandFailure) {
        do throws(CommandFailure) {
            try connection.showProgress(
                sequence,
                for: .seconds(7 * 86_400),
                output,
                advice: "the pool goes on"
            )
        } catch { throw CommandFailure(error.status, "\(error.message); \(advice)") }
        try output.say("all hosts have rebooted, and their VMs are back")
    }

    private func plan() throws(CommandFailure) -> Plan {
        if let blindness = connection.blindness { throw CommandFailure(.refused, blindness) }
        let status = try connection.ask(.daemon, StatusCommand())
        let all = status.hosts.map(\.name).filter { $0 != status.host } + [status.host]
        var plan = Plan(hosts: [])
        for name in hosts.isEmpty ? all : hosts {
            var question = HostEvacuationCommand(host: name)
            (question.restarts, question.reboots) = (restart, true)
            let answer = try connection.ask(.manager, question)
            // Report the refusal by itself: a disabled pool is not the fault of one host or VM.
            if status.poolState == .disabled, let refusal = answer.refusal {
                throw CommandFailure(.refused, refusal)
            }
            plan.hosts.append(answer)
        }
        return plan
    }
}
