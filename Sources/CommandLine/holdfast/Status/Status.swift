import ArgumentParser
import Control
import DaemonAPI
import Glibc

/// `holdfast status`: the pool as this host sees it.
struct Status: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show whether the VMs are protected, and what to do now.",
        discussion: """
            The exit status is about the hosts. It is 0 when this host is armed in an active pool, and every \
            host is there with working storage, links and manager. Otherwise it is 3, also while a host is in \
            maintenance. 'holdfast pool check' has an exit status for the VMs.

            EXAMPLE: holdfast status --watch
            EXAMPLE: holdfast status --json | jq -r .overview.headline
            """
    )

    @Flag(name: .shortAndLong, help: "Print the status again and again, until interrupted.")
    var watch = false

    @Flag(name: .shortAndLong, help: "Add the protocol's details: view, lease, slots and who hears whom.")
    var verbose = false

    @Option(help: ArgumentHelp("Seconds between refreshes with --watch.", valueName: "seconds"))
    var interval = 1.0

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    /// The daemon's report, with the overview as one more key.
    struct Answer: Codable {
        var report: StatusReport
        /// `--watch --json` leaves it out.
        var overview: Overview?

        private enum CodingKeys: CodingKey { case overview }

        init(_ report: StatusReport, _ overview: Overview?) {
            (self.report, self.overview) = (report, overview)
        }

        init(from decoder: any Decoder) throws {
            report = try StatusReport(from: decoder)
            overview = try decoder.container(keyedBy: CodingKeys.self).decodeIfPresent(
                Overview.self,
                forKey: .overview
            )
        }

        func encode(to encoder: any Encoder) throws {
            try report.encode(to: encoder)
            var fields = encoder.container(keyedBy: CodingKeys.self)
            try fields.encodeIfPresent(overview, forKey: .overview)
        }
    }

    /// A line of `--watch --json` while the daemon does not answer.
    struct Silence: Codable { var error: String }

    func validate() throws {
        guard interval >= 0.1, interval <= 3600 else {
            throw ValidationError("--interval \(interval) is not between 0.1 and 3600 seconds")
        }
    }

    func run() throws {
        var brief = connection
        brief.timeout = min(connection.timeout, 2)
        var pool = PoolWatch(brief, listsOver: connection)
        guard !watch else { return try lookAgainAndAgain(&pool) }
        let report = try show(connection.ask(.daemon, StatusCommand()), &pool)
        guard Protection(of: report).isFull else { throw ExitCode(ExitStatus.reduced.rawValue) }
    }

    /// Prints the daemon's report with what the manager adds to it, and returns the two as one.
    private func show(_ report: StatusReport, _ pool: inout PoolWatch) throws(CommandFailure) -> StatusReport
    {
        var report = report
        let (hasManager, isStream) = (report.isUnderXAPI != true, watch && output.json)
        if hasManager { pool.refreshManager() }
        if hasManager, report.phase == .member {
            (report.managerFaults, report.unprotected) = (
                pool.picture.managerFaults, pool.picture.unprotected
            )
        }
        guard !isStream else {
            print(try Output.json(Answer(report, nil), isOneLine: true))
            return report
        }
        pool.refreshLists()
        pool.refreshEvents()
        let overview = Overview(report, pool.picture)
        try output.show(Answer(report, overview)) { ink in
            let first = OverviewText(overview: overview, report: report, ink: ink)
            let lines =
                verbose ? first.verdict + ["", StatusText(report: report, ink: ink).text] : first.lines
            return lines.joined(separator: "\n")
        }
        return report
    }

    /// Prints one report after another.
    ///
    /// If the daemon does not answer, it shows the error and retries.
    private func lookAgainAndAgain(_ pool: inout PoolWatch) throws {
        let client = connection.client(of: .daemon)
        while true {
            do throws(CommandFailure) {
                _ = try show(client.ask(.daemon, StatusCommand()), &pool)
            } catch {
                guard error.status != .forbidden, error.status != .badData else { throw error }
                print(
                    output.json
                        ? try Output.json(Silence(error: "\(error.status)"), isOneLine: true)
                        : output.ink.bad(error.message)
                )
            }
            fflush(nil)
            usleep(UInt32(interval * 1_000_000))
        }
    }
}
