import ArgumentParser
import DaemonAPI
import Health
import ManagerAPI

struct HostWhatIf: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "what-if",
        abstract: "Show where and when the VMs of a host would restart if it died now.",
        discussion: """
            The command runs the master's rules on a copy of the pool record and changes nothing. The times \
            count from the host's death. They assume that a start takes one second, and leave out the guest's \
            boot and its readiness check. Fence agents can only make it faster. The exit status is 3 if a \
            protected VM would stay down.

            EXAMPLE: holdfast host what-if lab2
            """
    )

    @Argument(help: "The host, or a rack.")
    var host: String

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        if let blindness = connection.blindness { throw CommandFailure(.refused, blindness) }
        var report = try connection.ask(.manager, HostLossCommand(host: host))
        report.addWait(try connection.ask(.daemon, StatusCommand()))
        try output.show(report) { Self.text(report, $0) }
        if report.losses.contains(where: \.isProtected) { throw ExitCode(ExitStatus.reduced.rawValue) }
    }

    static func text(_ report: HostLossReport, _ ink: Ink) -> String {
        let dead = ((report.certainlyDeadMilliseconds ?? 0) + 500) / 1000
        var lines = ["If \(report.host) dies now, the pool goes on without it after about \(dead) s."]
        lines += report.restarts.map { restart in
            "  \(restart.wave). \(ink.strong(restart.vm)) runs on \(restart.target) after about"
                + " \(dead + restart.afterSeconds) s"
                + (restart.hasReadinessCheck ? "; later groups wait until it is ready" : "")
                + (restart.notChecked.map { ink.warning("; not checked: " + $0.joined(separator: ", ")) }
                    ?? "")
        }
        lines += report.losses.map { loss in
            (loss.isProtected ? ink.bad("  ! ") : ink.warning("  ~ "))
                + "\(loss.vm) stays down: \(loss.reason)"
        }
        if lines.count == 1 { lines.append("  no VM runs there") }
        return (lines + report.warnings.map { ink.warning("! ") + $0 }).joined(separator: "\n")
    }
}
