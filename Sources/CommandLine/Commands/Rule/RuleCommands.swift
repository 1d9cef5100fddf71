import ArgumentParser
import ManagerAPI

/// `holdfast rule`: where VMs must run, or should.
struct RuleCommands: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rule",
        abstract: "Keep VMs together, apart, or on certain hosts.",
        subcommands: [RuleAdd.self, RuleList.self, RuleRemove.self]
    )
}

struct RuleAdd: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "add",
        abstract: "Add a placement rule.",
        discussion: """
            A rule is preferred by default: the pool follows it unless a VM would stay down, or the pool would \
            tolerate fewer failures. The pool never breaks a required rule, even if a VM stays down.

            Rules apply when a VM starts or migrates. A new rule moves nothing, unless it has --failback. \
            'holdfast pool rebalance' repairs the others. Rules that contradict each other are refused.

            EXAMPLES:
              holdfast rule add dns ns1 ns2 --apart --required
              holdfast rule add db db1 db2 --racks-apart
              holdfast rule add inner gateway hidden --together --required
              holdfast rule add near-san mail --hosts lab1:2,lab2:1 --failback
            """
    )

    @Argument(help: "The rule's name.") var name: String
    @Argument(help: "Its VMs.") var vms: [String]
    @Flag(help: "The VMs run on one host.") var together = false
    @Flag(help: "The VMs run on different hosts.") var apart = false
    @Flag(help: "The VMs run in different racks; see 'holdfast host set'.") var racksApart = false
    @Option(
        help: ArgumentHelp(
            "The VMs run on these hosts. A higher priority comes first; the default is 0.",
            valueName: "host[:priority],..."
        )
    )
    var hosts: String?
    @Flag(help: "A VM stays down rather than break the rule.") var required = false
    @Flag(help: "Migrate VMs to repair the rule as soon as possible, such as when a host returns.")
    var failback = false
    @Flag(help: "Replace the rule of this name.") var replace = false
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    private func rule() throws(ValidationError) -> PlacementRule {
        let kinds: [PlacementRule.Kind: Bool] = [
            .together: together, .apart: apart, .racksApart: racksApart, .hosts: hosts != nil,
        ]
        let chosen = kinds.filter(\.value).keys
        guard let kind = chosen.first, chosen.count == 1 else {
            throw ValidationError("give one of --together, --apart, --racks-apart and --hosts")
        }
        guard HostSpec.isName(name) else {
            throw ValidationError("the name '\(name)' is not \(HostSpec.nameSyntax)")
        }
        guard kind == .hosts || vms.count > 1 else {
            throw ValidationError("--\(kind.rawValue) needs at least two VMs after the rule's name")
        }
        var rule = PlacementRule(name, kind, vms: vms, isRequired: required)
        rule.failsBack = failback
        for item in hosts?.split(separator: ",", omittingEmptySubsequences: false) ?? [] {
            let parts = item.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(
                String.init
            )
            guard let priority = parts.count == 1 ? 0 : Int(parts[1]), (0...1000).contains(priority),
                !parts[0].isEmpty, rule.hosts?[parts[0]] == nil
            else {
                throw ValidationError(
                    "--hosts: '\(item)' is not HOST or HOST:PRIORITY (0 to 1000), or names a host twice"
                )
            }
            rule.hosts = (rule.hosts ?? [:]).merging([parts[0]: priority]) { $1 }
        }
        if let defect = rule.defect { throw ValidationError(defect) }
        return rule
    }

    func validate() throws { _ = try rule() }

    func run() throws {
        let rule = try rule()
        let present = try connection.ask(.manager, RuleListCommand()).rules.first { $0.name == name }
        guard replace || present == nil || present == rule else {
            throw CommandFailure(.refused, "there is another rule '\(name)' already; --replace replaces it")
        }
        if required,
            let fall = connection.forecast({ $0.rules = ($0.rules ?? []).filter { $0.name != name } + [rule] }
            )
        {
            output.printStep("with this rule, \(fall)")
        }
        var change = PoolSettingsChange()
        change.rules = [rule]
        var status = try submit(change)
        if status.state == .accepted {
            let list = try connection.ask(.manager, RuleListCommand())
            let next =
                failback ? "the pool repairs that when it can" : "'holdfast pool rebalance' repairs that"
            status.message =
                "added" + (list.broken.first { $0.name == name }.map { "; \($0.text); \(next)" } ?? "")
        }
        try conclude(status)
    }
}

struct RuleList: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the placement rules, and which of them are broken.",
        discussion: """
            The exit status is 3 if a rule is broken.

            EXAMPLE: holdfast rule list
            """
    )

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        let report = try connection.ask(.manager, RuleListCommand())
        try output.show(report) { Self.text(report, $0) }
        if !report.broken.isEmpty { throw ExitCode(ExitStatus.reduced.rawValue) }
    }

    static func text(_ report: RuleListReport, _ ink: Ink) -> String {
        var table = TextTable(["RULE", "STATE", "KIND", "STRENGTH", "FAILBACK", "MACHINES"])
        for rule in report.rules {
            let isBroken = report.broken.contains { $0.name == rule.name }
            let vms: String = rule.vms.joined(separator: ", ")
            table.add([
                .init(rule.name) { $0.strong },
                .init(isBroken ? "broken" : "followed") { ink in { isBroken ? ink.bad($0) : ink.good($0) } },
                .init(rule.kind == .hosts ? "on \(rule.hostDescription)" : rule.kind.rawValue),
                .init(rule.isRequired ? "required" : "preferred"),
                .init(rule.failsBack ? "yes" : "no"),
                .init(vms),
            ])
        }
        let head =
            report.rules.isEmpty ? "the pool has no rule; 'holdfast rule add' adds one" : table.text(ink)
        let broken: [String] = report.broken.map { ink.warning("! ") + $0.text }
        return ([head] + broken).joined(separator: "\n")
    }
}

struct RuleRemove: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Remove a placement rule; its VMs stay where they are.",
        discussion: "EXAMPLE: holdfast rule remove dns"
    )

    @Argument(help: "The rule.") var name: String
    @OptionGroup var asker: Operator
    @OptionGroup var waiting: Waiting
    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    func run() throws {
        var change = PoolSettingsChange()
        change.removedRules = [name]
        var status = try submit(change)
        if status.state == .accepted { status.message = "removed" }
        try conclude(status)
    }
}
