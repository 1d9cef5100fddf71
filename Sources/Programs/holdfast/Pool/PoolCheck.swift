import AdminProtocol
import ArgumentParser
import Glibc
import LinuxPlatform

/// `holdfast pool check`.
struct PoolCheck: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Show what would keep each VM from starting on each host, or from migrating.",
        discussion: """
            Every host checks disks with their backing images, firmware state, and the definition against its \
            emulator. The exit status is 3 if anything was found, or a host has not answered.

            EXAMPLE: holdfast pool check
            """
    )

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let report = try connection.check(nil)
        try output.show(report) { ink in
            report.lines.isEmpty
                ? ink.good("every member can start each of the \(report.checkedCount) VMs")
                : report.lines.map { ink.warning("! ") + $0 }.joined(separator: "\n")
        }
        if !report.lines.isEmpty { throw ExitCode(ExitStatus.reduced.rawValue) }
    }
}

extension PoolCheckReport {
    fileprivate var lines: [String] {
        findings.map { "\($0.vm): \($0.text)" }
            + unanswered.map { "\($0) has not checked yet; see 'holdfast why \($0)'" }
    }
}

extension Connection {
    /// Gives the hosts five seconds to finish their checks.
    fileprivate func check(_ vm: String?) throws(CommandFailure) -> PoolCheckReport {
        var report = try ask(.manager, PoolCheckCommand(vm: vm))
        for _ in 0..<25 where !report.unanswered.isEmpty {
            usleep(200_000)
            report = try ask(.manager, PoolCheckCommand(vm: vm))
        }
        return report
    }
}

extension VMRequest {
    /// Warns of the hosts that could not start a VM with its new definition.
    func showObstacles(of vm: String) throws(CommandFailure) {
        guard waiting.wait > 0 else { return }
        fflush(nil)
        let report = try connection.check(vm)
        for line in report.lines { StandardError.write("warning: \(line)\n") }
        guard report.unstartable.isEmpty else {
            throw CommandFailure(
                .reduced,
                "no host can start '\(vm)'; repair the hosts, or run 'holdfast vm edit'"
            )
        }
    }
}
