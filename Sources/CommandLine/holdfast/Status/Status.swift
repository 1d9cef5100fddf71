import ArgumentParser
import Control
import DaemonAPI
import Glibc
import ManagerAPI

/// `holdfast status`: the pool as this host sees it.
struct Status: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show the liveset, who hears whom, the statefile, the lease and the fencing of this host.",
        discussion: """
            The exit status is 0 when this host is a member of an active pool with its fencing armed, its \
            statefile live, no hold in force, and every member's manager at work. \
            It is 3 when the daemon answers but one of these conditions \
            is not met.

            On a terminal, --watch fills the screen and adds the VMs, the failures that the pool tolerates and \
            the last incident. The arrow keys scroll, and q ends it.

            EXAMPLE: holdfast status --watch
            EXAMPLE: holdfast status --json | jq -r .master
            """
    )

    @Flag(name: .shortAndLong, help: "Refresh the status until interrupted.")
    var watch = false

    @Option(help: ArgumentHelp("Seconds between refreshes with --watch.", valueName: "seconds"))
    var interval = 1.0

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func validate() throws {
        guard interval >= 0.1, interval <= 3600 else {
            throw ValidationError("--interval \(interval) is not between 0.1 and 3600 seconds")
        }
    }

    func run() throws {
        if watch, !output.json, FullScreen.isPossible {
            return try FullScreen(connection: connection, ink: output.ink, interval: interval).run()
        }
        guard !watch else { return try lookAgainAndAgain() }
        let report = withManagers(try connection.ask(.daemon, StatusCommand()))
        try output.show(report) { StatusText(report: report, ink: $0).text }
        guard Protection(of: report).isFull else { throw ExitCode(ExitStatus.reduced.rawValue) }
    }

    /// Adds what this host's manager says about itself and the others.
    private func withManagers(_ report: StatusReport) -> StatusReport {
        guard report.phase == .member, report.isUnderXAPI != true else { return report }
        var (report, connection) = (report, connection)
        connection.timeout = min(connection.timeout, 2)
        do throws(CommandFailure) {
            let status = try connection.ask(.manager, ManagerStatusCommand())
            (report.managerFaults, report.unprotected) = (status.faults, status.unprotected)
        } catch {
            report.managerFaults = [PoolWatch.managerIsSilent]
        }
        return report
    }

    /// Prints one report after another, for a pipe or a file.
    ///
    /// If the daemon does not answer, it shows the error and retries.
    private func lookAgainAndAgain() throws {
        let client = connection.client(of: .daemon)
        while true {
            do throws(CommandFailure) {
                let report = withManagers(try client.ask(.daemon, StatusCommand()))
                let text =
                    output.json
                    ? try Output.json(report, isOneLine: true)
                    : StatusText(report: report, ink: output.ink).text
                print(text)
            } catch {
                guard error.status != .forbidden, error.status != .badData else { throw error }
                print(output.json ? "{\"error\":\"\(error.status)\"}" : output.ink.bad(error.message))
            }
            fflush(nil)
            usleep(UInt32(interval * 1_000_000))
        }
    }
}
