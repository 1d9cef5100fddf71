import ArgumentParser
import Config
import ManagerAPI
import PoolChange

struct PoolGet: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "get",
        abstract: "Show the settings of the pool, with their defaults.",
        discussion: """
            For one key it prints only the value. A setting that cannot be read is shown as unknown, and the exit \
            status is then 3. A host's own file may override fencing.*.

            EXAMPLE: holdfast pool get alerts
            EXAMPLE: holdfast pool get --toml >pool.toml
            """
    )

    @Argument(help: "A key, or a section such as timing. (default: all)", completion: .list(AllSettings.keys))
    var key: String?

    @Flag(help: "Print all that is set as TOML, for 'holdfast pool set --file'.")
    var toml = false

    @OptionGroup var connection: Connection
    @OptionGroup var output: Output

    struct Shown: Codable {
        /// Nil for a value that is unknown, and empty for one that is not set.
        var settings: [String: String?] = [:]
        /// Why values are unknown.
        var unknown: [String] = []
        /// Only if all settings were asked for, and are known.
        var toml: String?
        var configurationEpoch: Int?
        var hosts: [String]?
        /// How many hosts the statefile has room for.
        var hostCapacity: Int?
        /// The change that is under way.
        var changing: String?
        var waitingFor: [String]?

        func text(_ ink: Ink) -> String {
            var table = TextTable(["KEY", "VALUE", "DEFAULT"])
            let defaults = AllSettings.defaults
            for (key, value) in settings.sorted(by: { Self.rank($0.key) < Self.rank($1.key) }) {
                let cells = [key, value ?? "unknown", defaults[key] ?? ""]
                table.add(cells.map { TextTable.Cell($0.isEmpty ? "-" : $0) })
            }
            var lines = [table.text(ink)]
            if let configurationEpoch, let hosts, let hostCapacity {
                lines.append(
                    "Configuration epoch \(configurationEpoch); \(hosts.count) hosts,"
                        + " and room for \(hostCapacity)."
                )
            }
            if let changing { lines.append("Changing: \(changing)") }
            if let waitingFor, !waitingFor.isEmpty {
                lines.append("Not in force yet on \(waitingFor.joined(separator: ", ")).")
            }
            return lines.joined(separator: "\n")
        }

        /// Keys without a section come first.
        private static func rank(_ key: String) -> String { key.contains(".") ? key : " " + key }
    }

    func validate() throws {
        guard !toml || key == nil else {
            throw ValidationError("--toml prints all settings; leave the key out")
        }
    }

    func run() throws {
        let place = try key.map(SettingPlace.require)
        var (all, shown) = (AllSettings(), Shown())
        func ask<Value>(_ question: () throws(CommandFailure) -> Value) -> Value? {
            do { return try question() } catch { shown.unknown.append(error.message) }
            return nil
        }
        if place != .record,
            let report = ask({ () throws(CommandFailure) in
                try connection.ask(.daemon, ConfigurationCommand())
            })
        {
            let pool = report.configuration
            all.configuration = pool.settings
            shown.configurationEpoch = pool.epoch
            shown.hosts = pool.hosts.map(\.name)
            shown.hostCapacity = pool.hostCapacity
            shown.changing = pool.work == nil ? nil : pool.summary
            shown.waitingFor = report.waitingFor
        }
        if place != .configuration {
            all.record = ask { () throws(CommandFailure) in try connection.ask(.manager, PoolGetCommand()) }
        }
        shown.settings = all.texts
        if let key {
            shown.settings = shown.settings.filter { $0.key == key || $0.key.hasPrefix(key + ".") }
            if shown.settings.isEmpty {
                guard !shown.unknown.isEmpty else { throw SettingPlace.unknown(key) }
                shown.settings.updateValue(nil, forKey: key)
            }
        } else if shown.unknown.isEmpty {
            shown.toml = all.tree.toml
        }
        // Print TOML only if it is complete: applying a partial file would reset the other settings.
        if !toml || shown.toml != nil {
            try output.show(shown) { ink in
                if toml, let text = shown.toml { return String(text.dropLast()) }
                if let key, let value = shown.settings[key] { return value ?? "unknown" }
                return shown.text(ink)
            }
        }
        guard shown.unknown.isEmpty else {
            throw CommandFailure(.reduced, "settings are unknown: " + shown.unknown.joined(separator: "\n"))
        }
    }
}
