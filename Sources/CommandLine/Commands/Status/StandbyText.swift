import LinuxPlatform
import ManagerAPI

/// The standby checks of one VM as a table of hosts, with the reasons below it.
enum StandbyText {
    static func of(_ rows: [StandbyRow], _ ink: Ink, now: Int64 = WallClock.secondsSince1970) -> String {
        var table = TextTable(["HOST"] + CheckKind.allCases.map { $0.rawValue.uppercased() })
        var reasons: [String] = []
        for row in rows {
            let cells = row.checks.map { cell($0, now: now) }
            table.add(
                [.init(row.host)] + (cells.isEmpty ? CheckKind.allCases.map { _ in .init("-") } : cells)
            )
            let found = [row.ineligible] + row.checks.map(\.reason)
            for case let reason? in found where !reasons.contains("\(row.host) \(reason.message)") {
                reasons.append("\(row.host) \(reason.message)")
            }
        }
        return ([table.text(ink)] + reasons.map { ink.warning("! ") + $0 }).joined(separator: "\n")
    }

    private static func cell(_ check: StandbyRow.Check, now: Int64) -> TextTable.Cell {
        let age = check.checkedAt.map { " \(max(0, now - $0)) s ago" } ?? ""
        return TextTable.Cell(check.result.rawValue + age) { ink in
            switch check.result {
            case .passed: ink.good
            case .failed: ink.bad
            case .unknown: ink.warning
            }
        }
    }
}
