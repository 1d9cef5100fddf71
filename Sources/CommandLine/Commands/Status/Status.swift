import ArgumentParser
import Control
import DaemonAPI
import Glibc
import Health

/// `holdfast status`: the pool as this host sees it.
struct Status: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show whether the VMs are protected, and what to do now.",
        discussion: """
            The exit status is 3 if a host, a path or a protected VM is not as it should be, or if that is not \
            known. It is also 3 while a host is in maintenance. Warnings about the set-up leave it at 0.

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

    /// The daemon's report, with the overview and the conditions as more keys.
    struct Answer: Codable {
        var report: StatusReport
        /// `--watch --json` leaves these two out.
        var overview: Overview?
        var conditions: [ConditionReport]?

        private enum CodingKeys: CodingKey { case overview, conditions }

        init(_ report: StatusReport) { self.report = report }

        init(from decoder: any Decoder) throws {
            report = try StatusReport(from: decoder)
            let fields = try decoder.container(keyedBy: CodingKeys.self)
            overview = try fields.decodeIfPresent(Overview.self, forKey: .overview)
            conditions = try fields.decodeIfPresent([ConditionReport].self, forKey: .conditions)
        }

        func encode(to encoder: any Encoder) throws {
            try report.encode(to: encoder)
            var fields = encoder.container(keyedBy: CodingKeys.self)
            try fields.encodeIfPresent(overview, forKey: .overview)
            try fields.encodeIfPresent(conditions, forKey: .conditions)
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
        var pool = PoolPoller(brief, listsOver: connection)
        guard !watch else { return try lookAgainAndAgain(&pool) }
        let report = try connection.ask(.daemon, StatusCommand())
        try show(report, &pool)
        guard pool.picture.conditions(with: report).isProtected else {
            throw ExitCode(ExitStatus.reduced.rawValue)
        }
    }

    /// Prints the daemon's report with what the manager adds to it.
    private func show(_ report: StatusReport, _ pool: inout PoolPoller) throws(CommandFailure) {
        var answer = Answer(report)
        if report.isUnderXAPI != true { pool.refreshManager() }
        guard !watch || !output.json else { return print(try Output.json(answer, isOneLine: true)) }
        pool.refreshLists()
        pool.refreshEvents()
        if report.phase == .member { answer.report.unprotected = pool.picture.unprotected }
        let overview = Overview(report, pool.picture)
        let conditions = pool.picture.conditions(with: report)
        answer.overview = overview
        answer.conditions = ConditionReport.all(of: conditions)
        try output.show(answer) { ink in
            let named = report.isUnderXAPI == true ? report.withHostLabels : nil
            let first = OverviewText(
                overview: named.map { Overview($0, pool.picture) } ?? overview,
                report: named ?? report,
                ink: ink
            )
            let details = StatusText(
                report: named ?? answer.report,
                conditions: named.map(pool.picture.conditions) ?? conditions,
                ink: ink
            )
            return (verbose ? first.verdict + ["", details.text] : first.lines).joined(separator: "\n")
        }
    }

    /// Prints one report after another.
    ///
    /// If the daemon does not answer, it shows the error and retries.
    private func lookAgainAndAgain(_ pool: inout PoolPoller) throws {
        let client = connection.client(of: .daemon)
        while true {
            do throws(CommandFailure) {
                try show(client.ask(.daemon, StatusCommand()), &pool)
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
