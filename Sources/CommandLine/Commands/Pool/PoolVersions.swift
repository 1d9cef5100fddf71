import ArgumentParser
import Config

struct PoolVersions: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "versions",
        abstract: "Show each host's version and feature level, and what an upgrade still waits for.",
        discussion: """
            Hosts of different versions work together. The pool uses the highest feature level that all of its \
            hosts support, and raises it by itself. A host that is off is shown as it last ran.

            EXAMPLE: holdfast pool versions
            """
    )

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    struct Shown: Codable {
        var featureLevel: Int
        var hosts: [VersionsReport.Host]
        var waiting: [String]
    }

    func run() throws {
        let report = try connection.ask(.daemon, VersionsCommand())
        let shown = Shown(
            featureLevel: report.featureLevel,
            hosts: report.hosts,
            waiting: PoolVersions.waiting(report)
        )
        connection.printBlindness(output)
        try output.show(shown) { ink in
            var table = TextTable(["HOST", "VERSION", "FEATURE LEVEL", "MEMBER"])
            for host in report.hosts {
                let version = host.version ?? (host.featureLevel == nil ? "never ran" : "not stated")
                let cells = [
                    host.name, version, host.featureLevel.map { "\($0)" } ?? "-",
                    host.isMember ? "yes" : "no",
                ]
                table.add(cells.map { TextTable.Cell($0) })
            }
            let waiting =
                shown.waiting.isEmpty ? ["nothing waits"] : shown.waiting.map { ink.warning("~ ") + $0 }
            return ([table.text(ink), "the pool uses feature level \(report.featureLevel)"] + waiting).joined(
                separator: "\n"
            )
        }
    }

    /// What is left of an upgrade, as sentences.
    static func waiting(_ report: VersionsReport) -> [String] {
        func names(_ hosts: [VersionsReport.Host]) -> String { hosts.map(\.name).joined(separator: ", ") }
        let known = report.hosts.filter { $0.featureLevel != nil }
        var lines: [String] = []
        let older = known.filter { $0.version != report.newestVersion }
        if let newest = report.newestVersion, !older.isEmpty {
            lines.append(
                "the upgrade to \(newest) waits for \(names(older)): install it there and restart holdfastd"
            )
        }
        if let level = known.compactMap(\.featureLevel).max(), level > report.featureLevel {
            let behind = known.filter { $0.featureLevel != level }
            let cause =
                behind.isEmpty ? "every member to reach the statefile" : "an upgrade of \(names(behind))"
            lines.append("feature level \(level) waits for \(cause)")
        }
        return lines
    }
}
