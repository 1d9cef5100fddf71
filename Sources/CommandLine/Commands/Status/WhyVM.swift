import DaemonAPI
import Health
import ManagerAPI

/// Explains one VM's state from the local manager's report.
struct WhyVM {
    let name: String
    let isVerbose: Bool

    func show(_ connection: Connection, _ output: Output) throws(CommandFailure) {
        var report = try connection.ask(.manager, VMWhyCommand(vm: name))
        report.messages = report.messages.map(TimeText.localized)
        if let blindness = connection.blindness {
            report.standbys = []
            report.messages.append(blindness)
        }
        try output.show(report) { ink in
            guard !isVerbose else { return WhyVM.text(report, ink) }
            var short = report
            short.proofs = []
            short.history = []
            return WhyVM.text(short, ink) + "\n" + ink.faint(Why.hint)
        }
    }

    static func text(_ report: VMWhyReport, _ ink: Ink) -> String {
        let vm = report.vm
        let place = vm.host.map { " on \($0)" } ?? ""
        let priority = vm.haRestartPriority.label
        var lines = [
            ink.strong("\(vm.name) is \(vm.state.rawValue)\(place) (\(priority), order \(vm.order)).")
        ]
        lines += report.messages.map { "  " + $0 }
        if let settings = vm.settings {
            lines.append("  settings: " + settings.map { "\($0)=\($1)" }.sorted().joined(separator: " "))
        }
        lines += report.proofs.map { "  proof: \($0.message)" }
        if let protection = vm.protection { lines += ["", verdict(protection, on: vm, ink)] }
        if !report.standbys.isEmpty {
            lines += (vm.protection == nil ? [""] : []) + [StandbyText.of(report.standbys, ink)]
        }
        if !report.history.isEmpty {
            lines.append("")
            lines.append(ink.faint("The history, oldest first:"))
            lines += report.history.flatMap { HistoryText.lines($0, hosts: [], ink) }.map { "  " + $0 }
        }
        return lines.joined(separator: "\n")
    }

    private static func verdict(_ protection: Protection, on vm: VMReport, _ ink: Ink) -> String {
        switch protection {
        case .protected: ink.good("Protected") + ": another host has passed all four checks."
        case .unverified:
            ink.warning("Unverified") + ": no other host has passed all four checks, but one has failed none."
        case .atRisk:
            ink.bad("At risk") + ": \(vm.risk ?? "every other host has failed a check, or is not eligible")."
        }
    }
}
