import ArgumentParser
import Commands
import Control
import DaemonAPI
import Health
import LinuxPlatform
import ManagerAPI

@main
struct Reference: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "holdfast-reference",
        abstract: "Print every setting, condition, command and exit status as Markdown.",
        discussion: """
            The command needs neither root nor a pool. Its output is docs/reference/settings.md.

            EXAMPLE: holdfast-reference | less
            EXAMPLE: holdfast-reference --schemas schemas
            """
    )

    @Option(
        help: ArgumentHelp(
            "Instead, write the JSON Schema of each command's answer there.",
            valueName: "dir"
        ),
        completion: .directory
    )
    var schemas: String?

    func run() throws {
        guard let schemas else { return print(Self.page) }
        try Directory.make(schemas)
        for (words, answers) in CommandAnswers.all {
            let schema = try JSONSchema(title: "holdfast \(words) --json", answers: answers)
            let bytes = try schema.jsonBytes(isOneLine: false)
            let name = "\(words.replacing(" ", with: "-")).schema.json"
            try WholeFile.write([bytes, [UInt8(ascii: "\n")]], as: name, in: schemas, permissions: 0o644)
        }
    }

    /// The commands that the help shows, each with its words: `host list`.
    static func commands(below parent: any ParsableCommand.Type = Holdfast.self, _ words: [String] = [])
        -> [(words: String, type: any ParsableCommand.Type)]
    {
        let children = parent.configuration.subcommands
        guard !children.isEmpty else { return [(words.joined(separator: " "), parent)] }
        return children.filter { $0.configuration.shouldDisplay }.flatMap {
            commands(below: $0, words + [$0._commandName])
        }
    }

    static var page: String {
        let head = """
            # Settings and commands

            <!-- Do not edit: 'make docs' prints this page from the code, with holdfast-reference. -->

            Most pools need no setting: `pool create` and `pool join` write \
            what they find out about a host, and the rest has a default. An empty value restores the default.
            """
        let settings = [
            section("a VM", "`holdfast vm set NAME KEY=VALUE`", SettingNote.vm),
            section(
                "the pool",
                "`holdfast pool set KEY=VALUE`",
                SettingNote.all(of: RecordSettings.self) + SettingNote.pool
            ),
            section("a host in the pool", "`holdfast host set NAME KEY=VALUE`", SettingNote.placement),
            section(
                "a host's own file",
                "an editor in `/etc/holdfast/holdfast.toml`, which may also override `fencing.*`",
                SettingNote.host
            ),
        ]
        let helps = commands().map {
            "### holdfast \($0.words)\n\n```text\n\(Holdfast.helpMessage(for: $0.type, columns: 100))\n```"
        }
        return ([head] + settings + [conditions, "## Exit status", ExitStatus.help, "## Commands"] + helps)
            .joined(
                separator: "\n\n"
            )
    }

    private static var conditions: String {
        let rows = Condition.Severity.allCases.flatMap { severity in
            Condition.Kind.all.filter { $0.severity == severity }.map { kind in
                let texts = [kind.message, kind.consequence, kind.remedy].map {
                    MessageTemplate($0).filled { $0.uppercased() }
                }
                let cells =
                    ["`\(kind.code.rawValue)`", severity.rawValue, kind.alert?.event.rawValue ?? ""] + texts
                return "| \(cells.joined(separator: " | ")) |"
            }
        }
        return """
            ## Conditions

            `status` exits with 3 if a condition is critical, an error or pending. Capitals stand for values.

            | code | severity | alert | message | consequence | remedy |
            |---|---|---|---|---|---|
            \(rows.joined(separator: "\n"))
            """
    }

    private static func section(_ owner: String, _ tool: String, _ notes: [SettingNote]) -> String {
        "## Settings of \(owner)\n\nChange them with \(tool).\n\n| key | default | meaning |\n|---|---|---|\n"
            + notes.map { "| `\($0.key)` | \($0.standard) | \($0.meaning) |" }.joined(separator: "\n")
    }
}
