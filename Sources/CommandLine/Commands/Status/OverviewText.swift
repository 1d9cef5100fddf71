import DaemonAPI
import Health

/// The first screen of `holdfast status`.
struct OverviewText {
    let overview: Overview
    let report: StatusReport
    let ink: Ink

    var lines: [String] {
        let incident = overview.incident.map { [ink.strong("Last incident"), item("  ", $0)] } ?? []
        return Array([verdict, hosts, incident, warnings].filter { !$0.isEmpty }.joined(separator: [""]))
    }

    /// The headline, the VMs, what is wrong and what to do.
    var verdict: [String] {
        var lines = [ink.strong(Self.paint(overview.tone, ink)(overview.headline))]
        lines += [overview.vms, overview.tolerance, overview.gate].compactMap { $0 }.map { item("  ", $0) }
        lines += overview.problems.map { item("  ! ", $0) }
        guard !overview.advice.isEmpty else {
            return lines
                + (overview.problems.isEmpty && warnings.isEmpty ? ["  There is nothing to do."] : [])
        }
        return lines + ["", ink.strong("What to do")] + overview.advice.map { item("  ", $0.message) }
    }

    private var hosts: [String] {
        guard !overview.hosts.isEmpty else { return [] }
        var table = TextTable(["HOST", "VMS", "STATE"])
        for host in overview.hosts {
            table.add([
                .init(host.name + (host.name == report.host ? " (this host)" : "")),
                .init(host.vmCount.map { "\($0)" } ?? "-"), .init(host.state) { Self.paint(host.tone, $0) },
            ])
        }
        return table.text(ink).split(separator: "\n").map(String.init)
    }

    private var warnings: [String] {
        overview.warnings.isEmpty ? [] : [ink.strong("Warnings")] + overview.warnings.map { item("  ~ ", $0) }
    }

    private func item(_ mark: String, _ text: String) -> String { mark + PlainWords.printable(text) }

    private static func paint(_ tone: Headline.Tone, _ ink: Ink) -> (String) -> String {
        switch tone {
        case .good: ink.good
        case .info: { $0 }
        case .warning: ink.warning
        case .bad: ink.bad
        }
    }
}
