import ArgumentParser
import DaemonAPI
import Health
import ManagerAPI

struct HostList: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract:
            "List every host of the pool with its state, its capacity and its problems.",
        discussion: """
            Each host's manager describes its own host on the statefile, so the list is the same on all of \
            them. 'holdfast status' shows how this host sees the others right now.

            EXAMPLE: holdfast host list --json | jq -r '.hosts[] | select(.state != "member") | .name'
            """
    )

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        var report = try connection.ask(.manager, HostListCommand())
        if let status = try? connection.ask(.daemon, StatusCommand()), let blindness = status.blindness {
            report.warnings.append(blindness)
            for row in report.hosts.indices where report.hosts[row].name != status.host {
                report.hosts[row].state = .unknown
            }
        }
        try output.show(report) { HostListText.of(report, $0) }
    }
}

enum HostListText {
    static func of(_ report: HostListReport, _ ink: Ink) -> String {
        var table = TextTable(["HOST", "STATE", "VMS", "MEMORY", "FREE", "VERSION", "NOTE"])
        for host in report.hosts { table.add(row(of: host, among: report.hosts)) }
        return ([table.text(ink)] + report.warnings.map { ink.warning("! ") + $0 }).joined(separator: "\n")
    }

    private static func row(of host: HostSummary, among hosts: [HostSummary]) -> [TextTable.Cell] {
        let state = host.isMaster && host.state == .member ? "master" : host.state.rawValue
        return [
            .init(host.name) { $0.strong },
            .init(state) { ink in { paint($0, host, ink) } },
            .init("\(host.vmCount)"),
            .init("\(host.totalMiB) MiB"),
            .init("\(host.freeMiB) MiB"),
            .init(host.facts?.version ?? "-"),
            .init(remark(of: host, among: hosts)),
        ]
    }

    private static func paint(_ text: String, _ host: HostSummary, _ ink: Ink) -> String {
        switch host.state {
        case .member: ink.good(text)
        case .silent, .removed, .lost, .fenced, .unguarded, .quarantined: ink.bad(text)
        default: ink.warning(text)
        }
    }

    /// The host's problems or, if it has none, why it accepts no VMs; then its settings.
    private static func remark(of host: HostSummary, among hosts: [HostSummary]) -> String {
        let settings = (host.settings ?? [:]).sorted { $0.key > $1.key }.map { "\($0.key)=\($0.value)" }
        return [remark(on: host, among: hosts), settings.joined(separator: " ")].filter { !$0.isEmpty }
            .joined(separator: "; ")
    }

    private static func remark(on host: HostSummary, among hosts: [HostSummary]) -> String {
        if host.isInMaintenance { return "is in maintenance" }
        if host.state == .unknown { return "" }
        let check = EnableCheck.Host(host, among: hosts)
        let errors = (check.obstacles + check.remarks).map { $0.text() }
        guard errors.isEmpty else { return errors.joined(separator: "; ") }
        return host.state == .member ? host.obstacle?.message ?? "" : ""
    }
}
