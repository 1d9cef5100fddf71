import ArgumentParser
import Config
import PoolChange

struct PoolHistory: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "history",
        abstract: "List the last 16 changes of the pool configuration: what, when and by whom.",
        discussion: """
            Changes of the settings that only managers read are in 'holdfast history'.

            EXAMPLE: holdfast pool history
            """
    )

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    struct Shown: Codable {
        var changes: [ChangeEntry]
        /// The last change of the settings.
        var differences: [SettingDifference]
    }

    func run() throws {
        let pool = try connection.ask(.daemon, ConfigurationCommand()).configuration
        let last = pool.settings.differences(from: pool.formerSettings ?? pool.settings)
        try output.show(Shown(changes: pool.history, differences: last)) { ink in
            guard !pool.history.isEmpty else { return "nothing has changed since the pool was made" }
            var table = TextTable(["EPOCH", "WHEN (UTC)", "BY", "CHANGE"])
            for entry in pool.history {
                let open = entry == pool.history.last && pool.work != nil ? " (in progress)" : ""
                let text = entry.text + (entry.takenBack.map { "; taken back, because \($0)" } ?? "") + open
                table.add(
                    ["\(entry.epoch)", TimeText.minute(entry.at), entry.by, text].map { TextTable.Cell($0) }
                )
            }
            return table.text(ink)
                + (last.isEmpty ? "" : "\n\nThe last change of the settings:\n" + last.text)
        }
    }
}
