import ArgumentParser
import LabPlatform
import LabWorld

struct Check: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract:
            "Check the guests' disks and the write logs for a VM that ever had two writers.",
        discussion: """
            The check does not rely on any daemon or manager. It also works on a stopped lab ('down --keep').
            Exit status: 0 if no VM had two writers; 1 if one did, or if there was nothing to read.
            """
    )

    @OptionGroup var choice: LabChoice
    @Flag(help: "Print JSON.") var json = false

    func run() throws {
        let report = Checker.report(directory: choice.path)
        if json {
            Terminal.say(LabJSON.pretty(report))
        } else {
            for line in CheckText.lines(report) { Terminal.say(line) }
        }
        if !report.isClean { throw ExitCode(1) }
    }
}

/// Formats the checker's verdict.
enum CheckText {
    static func lines(_ report: CheckReport) -> [String] {
        guard report.writeCount > 0 else {
            return ["checker: no guest ever wrote, so there is nothing to check"]
        }
        let vms = Set(report.runs.map(\.vm)).sorted()
        var lines = vms.map { vm in
            let runs = report.runs.filter { $0.vm == vm }
            let way = runs.map { "\($0.host) (\($0.writeCount))" }.joined(separator: " -> ")
            return "checker: \(vm): \(way)"
        }
        lines += report.findings.map { "checker: \($0.kind.rawValue): \($0.message)" }
        if report.unreadableLineCount > 0 {
            lines.append(
                "checker: \(report.unreadableLineCount) lines of the write logs cannot be read: no verdict"
            )
        }
        if report.isClean {
            lines.append(
                "checker: \(report.writeCount) writes of \(vms.count) VMs: never two writers"
            )
        }
        return lines
    }
}
