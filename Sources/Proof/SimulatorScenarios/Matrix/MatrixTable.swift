import PoolModel

/// The fault matrix as text.
package enum MatrixTable {
    private static let heads = ["case", "xhad", "Holdfast", "why", "verdict"]

    private static func cells(_ row: MatrixRow) -> [String] {
        [row.title, row.xhad, row.outcome, row.why, row.holds ? "held" : "FAILED"]
    }

    /// Escapes `|`, which would start the next cell.
    private static func cell(_ text: String) -> String {
        text.split(separator: "|", omittingEmptySubsequences: false).joined(separator: "\\|")
    }

    /// The matrix in Markdown, with one table per pool size.
    package static func markdown(_ rows: [MatrixRow]) -> String {
        var lines = [
            "# The fault matrix",
            "",
            "Printed by `holdfast-sim matrix --markdown`; a test compares it. Each case is a file in",
            "[`Tests/Scenarios/matrix`](../../Tests/Scenarios/matrix),"
                + " played in the simulator with the times of `fast`",
            "([timing](timing.md)): D = \(Timing(.fast).certainlyDead). Times in parentheses count",
            "from the first fault. What xhad does was observed on 2 to 4 real daemons with a timeout of 6 s; its times",
            "are fence / eviction.",
            "",
            "The bars of LIVE-2: a single fault fences one host at most; the whole array alone, or the whole network",
            "alone, fences none. In a pool of three or more, a death that stalls the storage for up to",
            "Tm = \(Timing.standardMajorityLease) is a single fault.",
            "`holdfast-sim matrix` fails where a bar, a promise or an expectation does not hold.",
        ]
        for hosts in Set(rows.map(\.hosts)).sorted() {
            lines += ["", "## \(hosts) hosts", "", "| " + heads.dropLast().joined(separator: " | ") + " |"]
            lines.append("|" + String(repeating: "---|", count: heads.count - 1))
            for row in rows where row.hosts == hosts {
                lines.append("| " + cells(row).dropLast().map(cell).joined(separator: " | ") + " |")
            }
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// The matrix with one paragraph per case, because five columns of prose do not fit a terminal.
    package static func plain(_ rows: [MatrixRow]) -> String {
        var lines: [String] = []
        for row in rows {
            lines.append("\(row.holds ? "held  " : "FAILED") \(row.hosts) hosts: \(row.title) [\(row.name)]")
            if !row.xhad.isEmpty { lines.append("         xhad      \(row.xhad)") }
            lines.append("         Holdfast  \(row.outcome)")
            if !row.why.isEmpty { lines.append("         why       \(row.why)") }
            lines += row.failures.map { "         FAILED    \($0)" }
        }
        let failed = rows.count { !$0.holds }
        let most = rows.filter { $0.extent == .single }.map(\.fenced.count).max() ?? 0
        let totals = rows.filter { $0.extent == .array || $0.extent == .network }
        let fenced = totals.reduce(0) { $0 + $1.fenced.count }
        lines.append("")
        lines.append("\(rows.count) cases, \(failed) failed")
        lines.append(
            "single faults: \(rows.count { $0.extent == .single }), the most hosts that one stopped: \(most); "
                + "whole array or whole network: \(totals.count), hosts stopped: \(fenced)"
        )
        return lines.joined(separator: "\n")
    }
}
