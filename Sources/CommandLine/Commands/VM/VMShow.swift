import ArgumentParser
import DaemonAPI
import Health
import ManagerAPI

struct VMShow: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show the state, disks, networks, rules and all settings of VMs.",
        discussion: """
            'holdfast why VM' explains the state, and 'holdfast history VM' lists the outages.

            EXAMPLE: holdfast vm show web
            """
    )

    @OptionGroup var vms: VMNames
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let list = try connection.requireVMs(vms.names)
        let rules = try connection.ask(.manager, RuleListCommand()).rules
        connection.printBlindness(output)
        for (index, vm) in vms.names.compactMap({ name in list.vms.first { $0.name == name } }).enumerated() {
            let why = try connection.ask(.manager, VMWhyCommand(vm: vm.name))
            let details = VMDetails(
                vm: vm,
                disks: why.disks,
                networks: why.networks,
                rules: rules.filter { $0.vms.contains(vm.name) }.map(\.name),
                settings: VMSpec().texts.merging(vm.settings ?? [:]) { $1 },
                conditions: ConditionReport.all(of: list.conditions).filter { $0.vm == vm.name },
                warnings: list.warnings
            )
            if index > 0 { output.printStep("") }
            try output.show(details, details.text)
        }
    }
}

/// What `vm show` prints for one VM.
struct VMDetails: Codable {
    var vm: VMReport
    var disks: [String]?
    var networks: [String]?
    var rules: [String]
    /// Every setting, also those that have their default.
    var settings: [String: String]
    var conditions: [ConditionReport]
    /// Why this answer may be out of date, or why no VM can start.
    var warnings: [String]

    func text(_ ink: Ink) -> String {
        func list(_ words: [String]?) -> String {
            words.map { $0.isEmpty ? "none" : $0.joined(separator: ", ") } ?? "not known"
        }
        let rows: [(String, String)] = [
            ("state", vm.state.rawValue), ("note", vm.note), ("defined on", vm.home ?? "no host"),
            ("UUID", vm.uuid), ("disks", list(disks)), ("networks", list(networks)), ("rules", list(rules)),
            ("proved on", VMListText.proofs(of: vm)),
        ]
        var facts = TextTable(["VM", vm.name])
        for (key, value) in rows { facts.add([.init(key), .init(PlainWords.printable(value))]) }
        var table = TextTable(["SETTING", "VALUE"])
        for key in VMSpec.keys {
            let value = settings[key].flatMap { $0.isEmpty ? nil : $0 } ?? "-"
            table.add([.init(key), .init(value + (vm.settings?[key] == nil ? " (default)" : ""))])
        }
        let risks = conditions.isEmpty ? [vm.risk].compactMap(\.self) : conditions.map(\.summary)
        let problems = (risks + warnings).map { ink.warning("! ") + $0 }
        return ([facts.text(ink)] + problems + ["", table.text(ink)]).joined(separator: "\n")
    }
}
