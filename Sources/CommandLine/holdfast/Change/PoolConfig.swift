import ArgumentParser
import Config
import FoundationEssentials
import PoolChange

/// `holdfast pool config`: the settings that all hosts share.
struct PoolConfig: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "config",
        abstract: "Show or change the pool's times, policies, networks, fencing defaults and alerts.",
        discussion: """
            The pool configuration is on the statefile. Every member checks a change before it takes effect \
            anywhere. holdfast.toml(5) describes the keys.
            """,
        subcommands: [Show.self, Set.self, Edit.self, Apply.self, Diff.self, History.self],
        defaultSubcommand: Show.self
    )

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print the pool configuration as TOML.",
            discussion: "EXAMPLE: holdfast pool config show >pool.toml"
        )

        @OptionGroup var connection: Connection
        @OptionGroup var output: Output

        struct Shown: Encodable {
            var configurationEpoch: Int
            var hosts: [String]
            /// How many hosts the statefile has room for.
            var room: Int
            var toml: String
            /// The change that is under way.
            var changing: String?
            var waitingFor: [String]
        }

        func run() throws {
            let report = try connection.ask(.daemon, ConfigurationCommand())
            let pool = report.configuration
            let shown = Shown(
                configurationEpoch: pool.epoch,
                hosts: pool.hosts.map(\.name),
                room: pool.room,
                toml: pool.settings.toml,
                changing: pool.work == nil ? nil : pool.summary,
                waitingFor: report.waitingFor
            )
            try output.show(shown) { _ in
                var lines = [
                    "# Configuration epoch \(pool.epoch); \(pool.hosts.count) hosts, and room for \(pool.room)."
                ]
                if let changing = shown.changing { lines.append("# Changing: \(changing)") }
                if !shown.waitingFor.isEmpty {
                    lines.append("# Not in force yet on \(shown.waitingFor.joined(separator: ", ")).")
                }
                return (lines + ["", String(shown.toml.dropLast())]).joined(separator: "\n")
            }
        }
    }

    struct Set: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Change single settings; KEY= returns one to its default.",
            discussion: """
                EXAMPLE: holdfast pool config set timing.profile=conservative
                EXAMPLE: holdfast pool config set heartbeat.network.net1.ping-target=10.0.0.254
                """
        )

        @Argument(help: ArgumentHelp("The settings.", valueName: "key=value"))
        var settings: [Assignment]

        @OptionGroup var changing: PoolChanging

        func run() throws {
            let pool = try changing.report().configuration
            try changing.change(pool, to: pool.settings.setting(settings))
        }
    }

    struct Edit: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Change the pool configuration in an editor.",
            discussion: """
                The editor is VISUAL, EDITOR or 'editor'. Comments are not kept. If the change is refused, your \
                text is kept in a file.

                EXAMPLE: holdfast pool config edit
                """
        )

        @OptionGroup var changing: PoolChanging

        func run() throws {
            let pool = try changing.report().configuration
            let file = FileManager.default.temporaryDirectory.path + "/holdfast-\(UUID().uuidString).toml"
            try TextFile.write(pool.settings.toml, to: file)
            do throws(CommandFailure) {
                try TextFile.edit(file)
                try changing.change(pool, to: PoolSettings.read(TextFile.read(file), file: file))
            } catch {
                throw CommandFailure(
                    error.status,
                    "\(error.message); your text is in \(file), for 'holdfast pool config apply'"
                )
            }
            try? FileManager.default.removeItem(atPath: file)
        }
    }

    struct Apply: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Replace the pool's settings with those of a file.",
            discussion: "EXAMPLE: holdfast pool config apply pool.toml --yes"
        )

        @Argument(help: "The file; '-' for standard input.", completion: .file(extensions: ["toml"]))
        var file: String

        @OptionGroup var changing: PoolChanging

        func run() throws {
            try changing.change(
                changing.report().configuration,
                to: PoolSettings.read(TextFile.read(file), file: file)
            )
        }
    }

    struct Diff: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show what a file would change; without a file, the last change of the settings.",
            discussion: "EXAMPLE: holdfast pool config diff pool.toml"
        )

        @Argument(help: "The file; '-' for standard input.", completion: .file(extensions: ["toml"]))
        var file: String?

        @OptionGroup var connection: Connection
        @OptionGroup var output: Output

        func run() throws {
            let pool = try connection.ask(.daemon, ConfigurationCommand()).configuration
            let proposed = try file.map { try PoolSettings.read(TextFile.read($0), file: $0) }
            let lines =
                proposed?.differences(from: pool.settings)
                ?? pool.settings.differences(from: pool.formerSettings ?? pool.settings)
            try output.show(["differences": lines]) { _ in
                lines.isEmpty ? "no difference" : lines.map(\.line).joined(separator: "\n")
            }
        }
    }

    struct History: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the last 16 changes: what, when and by whom.",
            discussion: "EXAMPLE: holdfast pool config history"
        )

        @OptionGroup var connection: Connection
        @OptionGroup var output: Output

        func run() throws {
            let pool = try connection.ask(.daemon, ConfigurationCommand()).configuration
            try output.show(["changes": pool.history]) { ink in
                var table = TextTable(["EPOCH", "WHEN (UTC)", "BY", "CHANGE"])
                for entry in pool.history {
                    let open = entry == pool.history.last && pool.work != nil ? " (in progress)" : ""
                    let text =
                        entry.text + (entry.takenBack.map { "; taken back, because \($0)" } ?? "") + open
                    table.add(
                        ["\(entry.epoch)", TimeText.minute(entry.at), entry.by, text].map {
                            TextTable.Cell($0)
                        }
                    )
                }
                return pool.history.isEmpty ? "nothing has changed since the pool was made" : table.text(ink)
            }
        }
    }
}
