import ArgumentParser
import DaemonAPI
import Glibc
import LinuxPlatform
import ManagerAPI
import PoolModel

/// `holdfast host maintenance`.
struct HostMaintenance: VMRequest {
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
            With --restart, a VM that cannot migrate is shut down and restarted on another host.

            off: the host joins again; with --move-back its VMs return.

            EXAMPLE: holdfast host maintenance on lab2 --dry-run
            EXAMPLE: holdfast host maintenance on && systemctl reboot
            EXAMPLE: holdfast host maintenance off lab2 --move-back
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

    @Flag(help: "With 'on': shut down the VMs that cannot migrate, and restart them on other hosts.")
    var restart = false
    @Flag(help: "With 'on': go on although Ceph cannot do without the host's OSDs or monitor now.")
    var ignoreCeph = false
    @Flag(help: "With 'off': migrate the evacuated VMs back.")
    var moveBack = false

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
        guard !ignoreCeph || state == .on && !dryRun else {
            throw ValidationError("--ignore-ceph works only with 'on', and not with --dry-run")
        }
        guard !(dryRun || restart) || state == .on else {
            throw ValidationError("--dry-run and --restart work only with 'on'")
        }
    }

    func run() throws {
        let name = try host ?? connection.ask(.manager, ManagerStatusCommand()).host
        if dryRun {
            var question = HostEvacuationCommand(host: name)
            question.restarts = restart
            let report = try connection.ask(.manager, question)
            connection.noteBlindness(output)
            try output.show(report) { EvacuationText.of(report, $0) }
            if report.refusal != nil || report.steps.contains(where: { $0.target == nil }) {
                throw ExitCode(ExitStatus.refused.rawValue)
            }
            return
        }
        var command = HostMaintenanceCommand(host: name, isOn: state == .on)
        command.movesBack = moveBack
        command.restarts = restart ? true : nil
        command.ignoresCeph = ignoreCeph ? true : nil
        command.by = asker.name
        try request(command)
        guard untilLeft > 0, !noWait, waiting.wait > 0 else { return }
        if state == .on { try waitUntilLeft(name) } else { waitUntilBack(name) }
    }

    /// The maintenance is over even if the host is still off, so that is no failure.
    private func waitUntilBack(_ name: String) {
        let deadline = BootClock().now() + .seconds(30)
        while BootClock().now() < deadline {
            // The host's services restart meanwhile.
            let host = (try? connection.ask(.manager, HostListCommand()))?.hosts.first { $0.name == name }
            if host?.state == "member", host?.isInMaintenance == false, isMember(name) {
                return output.note(
                    "\(name) has joined the pool again" + (moveBack ? "; its VMs move back now" : "")
                )
            }
            usleep(500_000)
        }
        output.note("\(name) has not joined after 30 s. Switch it on, or run 'holdfast status' there")
    }

    /// The manager of a host that has left still shows the pool as it was, so only the daemon can tell.
    private func isMember(_ name: String) -> Bool {
        guard let report = try? connection.ask(.daemon, StatusCommand()) else { return false }
        return report.phase == .member && report.members.contains(name)
    }

    func waitUntilLeft(_ name: String) throws {
        var waited = 0.0
        var most = 0
        var progress = ProgressBar(output)
        while true {
            let report = try connection.ask(.manager, HostEvacuationCommand(host: name))
            if report.steps.isEmpty, !report.isMember {
                if !output.json { print("\(name) is empty and has left") }
                return
            }
            most = max(most, report.steps.count)
            let line = EvacuationText.progress(report, of: most)
            progress.show(line)
            if !restart, let step = report.steps.first(where: { $0.isGivenUp == true }),
                !report.steps.contains(where: \.isMoving)
            {
                throw CommandFailure(
                    .refused,
                    "\(step.vm) does not migrate: \(step.failure ?? ""). \(name) stays in maintenance."
                        + " Remove the cause and repeat the command,"
                        + " or add --restart to shut the VM down and restart it elsewhere"
                )
            }
            guard waited < untilLeft else {
                throw CommandFailure(
                    .timedOut,
                    "\(name) has not left after \(untilLeft) s: \(line); it keeps trying; see 'holdfast why \(name)'"
                )
            }
            usleep(500_000)
            waited += 0.5
        }
    }
}

/// An evacuation as text.
enum EvacuationText {
    static func of(_ report: EvacuationReport, _ ink: Ink) -> String {
        var lines = report.steps.map { step in
            if let target = step.target {
                let how = step.isRestart == true ? "is shut down, and restarted on" : "goes to"
                return "\(ink.strong(step.vm)) \(how) \(target)"
                    + (step.waitsFor.map { ", once \($0) has ended" } ?? "")
            }
            return ink.bad("! ") + "\(step.vm) cannot leave: \(step.reason ?? "no host can run it")"
        }
        if lines.isEmpty { lines.append("no VM runs on \(report.host)") }
        if let notChecked = report.cephNotChecked { lines.append(notChecked) }
        if let refusal = report.refusal { lines.append(ink.bad("! ") + "it would be refused: \(refusal)") }
        return lines.joined(separator: "\n")
    }

    /// `[######----]  3 of 5 VMs moved; moving: a, b`.
    static func progress(_ report: EvacuationReport, of most: Int) -> String {
        let done = most - report.steps.count
        let moving = report.steps.filter(\.isMoving).map(\.vm)
        let stuck = report.steps.filter { $0.target == nil }.map {
            "\($0.vm): \($0.reason ?? "no place")"
        }
        var line = "\(ProgressBar.bar(done, of: most))  \(done) of \(most) VMs moved"
        if !moving.isEmpty { line += "; moving: \(moving.joined(separator: ", "))" }
        if !stuck.isEmpty { line += "; cannot move: \(stuck.joined(separator: "; "))" }
        for step in report.steps where !step.isMoving && step.target != nil {
            if step.isRestart == true {
                line += "; \(step.vm) is shut down for a restart"
            } else if let job = step.waitsFor {
                line += "; \(step.vm) waits for \(job)"
            } else if let failure = step.failure {
                line += "; the migration of \(step.vm) has failed: \(failure)"
            }
        }
        if report.steps.isEmpty { line += "; leaving the pool" }
        return line
    }
}
