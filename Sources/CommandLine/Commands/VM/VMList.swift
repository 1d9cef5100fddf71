import ArgumentParser
import ManagerAPI

struct VMList: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract:
            "List every VM of the pool: where it runs, how it is protected, and why it does not run.",
        discussion: "EXAMPLE: holdfast vm list --json | jq -r '.vms[].name'"
    )

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let report = try connection.ask(.manager, VMListCommand())
        connection.printBlindness(output)
        try output.show(report) { VMListText.of(report, $0) }
    }
}

/// The VMs as a table.
enum VMListText {
    static func of(_ report: VMListReport, _ ink: Ink) -> String {
        // Show the column only if libvirt has reported, because only its VMs have test failovers.
        let proved = report.outside == nil ? [] : ["PROVED"]
        var table = TextTable(
            ["VM", "STATE", "HOST", "PRIORITY", "ORDER", "DELAY", "MEMORY"] + proved + ["NOTE"]
        )
        for vm in report.vms + (report.outside ?? []) {
            table.add(row(of: vm) + proved.map { _ in .init(proofs(of: vm)) } + [.init(vm.note)])
        }
        let warnings = (ConditionReport.all(of: report.conditions).map(\.summary) + report.warnings).map {
            ink.warning("! ") + $0
        }
        let isEmpty = report.vms.isEmpty && (report.outside ?? []).isEmpty
        let none = report.outside == nil ? "the pool has no VM" : "libvirt has no VM on any host"
        let isIncomplete = report.unprotectedCount > 0 || report.unlistedHosts != nil
        let count =
            isIncomplete
            ? [ink.warning("~ ") + report.unprotectedMessage + "; see 'holdfast vm protect --help'"] : []
        return ([isEmpty ? none : table.text(ink)] + count + warnings).joined(separator: "\n")
    }

    private static func row(of vm: VMReport) -> [TextTable.Cell] {
        [
            .init(vm.name) { $0.strong },
            .init(vm.state.rawValue) { ink in { paint($0, vm, ink) } },
            .init(vm.host ?? vm.home ?? "-"),
            .init(vm.haRestartPriority.label),
            .init("\(vm.order)"),
            .init("\(vm.startDelaySeconds) s"),
            .init("\(vm.memoryMiB) MiB"),
        ]
    }

    /// The other hosts that have started a test VM, and the oldest of their times.
    static func proofs(of vm: VMReport) -> String {
        let proofs = (vm.provedOn ?? [:]).filter { $0.key != vm.host }
        guard let oldest = proofs.values.min() else { return "-" }
        let hosts = proofs.keys.sorted()
        return
            "\(hosts.prefix(3).joined(separator: ","))\(hosts.count > 3 ? ",..." : "") \(TimeText.minute(oldest))"
    }

    private static func paint(_ text: String, _ vm: VMReport, _ ink: Ink) -> String {
        switch vm.state {
        case .running: ink.good(text)
        case .off: vm.isDesiredOn ? ink.bad(text) : ink.faint(text)
        default: ink.warning(text)
        }
    }
}
