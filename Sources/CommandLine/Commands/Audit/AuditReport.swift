import DaemonAPI
import Health

/// The result of `pool check`.
struct AuditReport: Codable {
    /// How many VMs were checked.
    var checkedCount = 0
    /// The VMs that no host can start.
    var unstartable: [String] = []
    /// The members whose checks are missing.
    var unanswered: [String] = []
    /// Which outage a host survives: one sentence for each layout.
    var survival: [String]?
    /// Nil with `--vms`.
    var hosts: HostComparison?
    var findings: [ConditionReport] = []
    /// How many findings were left out, because they are acknowledged or ignored.
    var ignoredCount = 0

    var isOff: Bool { findings.contains { $0.severity != .note && $0.severity != .pending } }

    /// Takes the conditions as findings, and leaves out those with these codes.
    mutating func setFindings(_ conditions: [Condition], ignoring codes: [Condition.Code]) {
        // Drop `oneNetwork` for a host with `oneCable`, which implies it and has the same remedy.
        let cabled = conditions.filter { $0.code == .oneCable }.map(\.subject)
        let all = ConditionReport.all(
            of: conditions.filter { $0.code != .oneNetwork || !cabled.contains($0.subject) }
        )
        findings = all.filter { !codes.contains($0.code) }
        ignoredCount = all.count - findings.count
    }

    /// The report as text, in which findings of one kind share their consequence and remedy.
    func text(_ ink: Ink) -> String {
        var lines: [String] = []
        for (index, finding) in findings.enumerated() {
            if index == 0 || findings[index - 1].code != finding.code {
                let paint =
                    [.critical: ink.bad, .error: ink.bad, .warning: ink.warning][finding.severity]
                    ?? ink.faint
                lines.append(paint(finding.severity.rawValue) + " " + ink.strong(finding.code.rawValue))
            }
            lines.append("  " + PlainWords.printable(finding.line))
            if index + 1 == findings.count || findings[index + 1].code != finding.code {
                let remedies = findings.filter { $0.code == finding.code }.map(\.remedy).uniqued.prefix(5)
                lines.append("  consequence: " + finding.consequence)
                lines += remedies.filter { !$0.isEmpty }.map { "  remedy: " + $0 } + [""]
            }
        }
        if let hosts { lines += [hosts.text(ink), ""] }
        lines += (survival ?? []).map { "outages: " + $0 }
        let counts = Condition.Severity.allCases.map { severity in
            "\(severity.rawValue) \(findings.count { $0.severity == severity })"
        }
        let ignored = ignoredCount > 0 ? ["ignored \(ignoredCount)"] : []
        let figures = (counts + ignored + ["VMs checked \(checkedCount)"]).joined(separator: ", ")
        lines.append((isOff ? ink.warning("something is off") : ink.good("nothing is off")) + ": " + figures)
        return lines.joined(separator: "\n")
    }
}
