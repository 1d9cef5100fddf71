import Config
import ManagerAPI
import PoolChange

/// Where a setting of the pool is kept.
enum SettingPlace: CaseIterable {
    /// The daemons read the setting. Every member tests a change, and a view puts it in force.
    case configuration
    /// Only managers read the setting. The master changes it, and nothing restarts.
    case record

    private static let sections = ["timing", "heartbeat", "policy", "fencing"]

    /// The place of a key, or of all keys of a section; nil if the pool has no such setting.
    static func of(_ key: String) -> SettingPlace? {
        let first = String(key.prefix { $0 != "." })
        if sections.contains(first) { return .configuration }
        return first == "alerts" || RecordSettings.keys.contains(key) ? .record : nil
    }

    static func require(_ key: String) throws(CommandFailure) -> SettingPlace {
        guard let place = of(key) else { throw unknown(key) }
        return place
    }

    static func unknown(_ key: String) -> CommandFailure {
        let near = NearestWord.of(key, among: AllSettings.keys).map { "; did you mean '\($0)'?" } ?? "."
        return CommandFailure(
            .usage,
            "\(key): there is no such key in this pool\(near) 'holdfast pool get' lists all"
        )
    }
}

/// The settings of the pool from both places; nil for a place that was not read.
struct AllSettings {
    var configuration: PoolSettings?
    var record: RecordSettings?

    static var keys: [String] { RecordSettings.keys + ConfigTree.poolDefaults.keys.sorted() }
    static var defaults: [String: String] { RecordSettings().texts.merging(ConfigTree.poolDefaults) { $1 } }

    /// What is set, without defaults.
    var tree: ConfigTree {
        var tree = (try? ConfigTree(toml: record?.alerts ?? "", file: "")) ?? ConfigTree()
        for (key, text) in record?.changedTexts ?? [:] { tree.set(key, to: text) }
        return tree.under(configuration?.tree.part { SettingPlace.of($0) == .configuration } ?? ConfigTree())
    }

    /// Every key with its value or its default; nil where it is unknown.
    var texts: [String: String?] {
        let all = RecordSettings().texts.merging(tree.flatWithPoolDefaults) { $1 }
        return all.reduce(into: [:]) { texts, setting in
            let isKnown = SettingPlace.of(setting.key) == .record ? record != nil : configuration != nil
            texts.updateValue(isKnown ? setting.value : nil, forKey: setting.key)
        }
    }

    /// Returns a copy of the settings with other values, whose places must have been read.
    func setting(_ assignments: [Assignment]) throws(CommandFailure) -> AllSettings {
        var tree = tree
        let known = Array(texts.keys) + AllSettings.keys
        for one in assignments {
            // Check a key that is being removed here, because the readers below never see it.
            let isKnown = known.contains { $0 == one.key || $0.hasPrefix(one.key + ".") }
            guard isKnown || !one.value.isEmpty else { throw SettingPlace.unknown(one.key) }
            tree.set(one.key, to: one.value)
        }
        return try replaced(by: tree, file: "the pool's settings")
    }

    /// The settings of `tree`, for the places that were read; `file` is its name for messages.
    func replaced(by tree: ConfigTree, file: String) throws(CommandFailure) -> AllSettings {
        var goal = AllSettings()
        if configuration != nil {
            let wanted = tree.part { SettingPlace.of($0) != .record }
            goal.configuration = try PoolSettings.read(wanted.toml, file: file)
        }
        guard record != nil else { return goal }
        var change = PoolSettingsChange(tree.part { SettingPlace.of($0) == .record && $0 != "alerts" }.flat)
        let alerts = tree.part { $0 == "alerts" }
        do {
            _ = try AlertSettings(toml: alerts.toml, file: file)
            change.alerts = alerts.flat.isEmpty ? "" : alerts.toml
            goal.record = try RecordSettings().applying(change)
        } catch { throw CommandFailure(.badData, "\(error)\nnothing was changed") }
        return goal
    }

    func differences(from former: AllSettings) -> [SettingDifference] {
        SettingDifference.list(from: former.tree.flat, to: tree.flat)
    }

    /// What the master must change to get from `former` to these settings; nil for nothing.
    func recordChange(from former: AllSettings) -> PoolSettingsChange? {
        let keys = differences(from: former).map(\.key).filter { SettingPlace.of($0) == .record }
        guard let record, !keys.isEmpty else { return nil }
        var change = PoolSettingsChange(record.texts.filter { keys.contains($0.key) })
        if keys.contains(where: { $0.hasPrefix("alerts.") }) {
            change.alerts = record.alerts
            change.formerAlerts = former.record?.alerts
        }
        return change
    }
}

extension ConfigTree {
    /// Reads an operator's text.
    static func read(_ toml: String, file: String) throws(CommandFailure) -> ConfigTree {
        do throws(ConfigError) { return try ConfigTree(toml: toml, file: file) } catch {
            throw CommandFailure(.badData, "\(error)\nnothing was changed")
        }
    }
}
