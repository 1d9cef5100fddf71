/// The result of `pool check`.
struct AuditReport: Codable {
    /// How many VMs were checked.
    var checkedCount = 0
    /// The VMs that no host can start.
    var unstartable: [String] = []
    /// The members whose checks are missing.
    var unanswered: [String] = []
    var findings: [AuditFinding] = []
    /// How many findings `--ignore` has left out.
    var ignoredCount = 0

    var isOff: Bool { findings.contains { $0.severity != .note } }

    /// Sorts the findings, and leaves out those with these codes.
    mutating func arrange(ignoring codes: [String]) {
        let all = findings.arranged
        findings = all.filter { !codes.contains($0.code) }
        ignoredCount = all.count - findings.count
    }

    /// Findings of one kind share their consequence and remedy.
    func text(_ ink: Ink) -> String {
        var lines: [String] = []
        for (index, finding) in findings.enumerated() {
            if index == 0 || findings[index - 1].code != finding.code {
                let paint = [.critical: ink.bad, .warning: ink.warning][finding.severity] ?? ink.faint
                lines.append(paint(finding.severity.rawValue) + " " + ink.strong(finding.code))
            }
            lines.append("  " + finding.line)
            if index + 1 == findings.count || findings[index + 1].code != finding.code {
                lines += ["  consequence: " + finding.consequence, "  remedy: " + finding.remedy, ""]
            }
        }
        let counts = AuditFinding.Severity.allCases.map { severity in
            "\(severity.rawValue) \(findings.count { $0.severity == severity })"
        }
        let ignored = ignoredCount > 0 ? ["ignored \(ignoredCount)"] : []
        let figures = (counts + ignored + ["VMs checked \(checkedCount)"]).joined(separator: ", ")
        lines.append((isOff ? ink.warning("something is off") : ink.good("nothing is off")) + ": " + figures)
        return lines.joined(separator: "\n")
    }
}
