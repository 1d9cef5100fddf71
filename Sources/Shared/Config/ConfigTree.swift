/// The keys and values of a configuration, for commands that write or compare one.
package struct ConfigTree {
    var values: [String: ConfigValue] = [:]

    /// The sections that only the pool configuration may have.
    ///
    /// `[fencing]` may be in both places.
    static let poolSections = ["timing", "heartbeat.port", "heartbeat.network", "policy", "alerts"]

    package init() {}

    /// Reads TOML; `file` is its name for messages.
    package init(toml: String, file: String) throws(ConfigError) {
        do throws(ConfigMistake) { values = try TOML.values(of: toml) } catch {
            throw ConfigError(file: file, mistakes: [error])
        }
    }

    /// Whether only the pool configuration may set this dotted key.
    package static func belongsToPool(_ key: String) -> Bool {
        poolSections.contains { key == $0 || key.hasPrefix($0 + ".") }
    }

    /// The value at a dotted key.
    ///
    /// A table in a list is addressed by its `name`, or by its number if it has none; nil removes a key.
    subscript(key: String) -> ConfigValue? {
        get { ConfigTree.path(key).reduce(ConfigValue.table(values)) { $0?.child($1) } }
        set {
            if case .table(let table) = ConfigValue.table(values).setting(
                ConfigTree.path(key)[...],
                to: newValue
            ) {
                values = table
            }
        }
    }

    /// Splits a dotted key; host names may hold dots, so all that follows `addresses` is one key.
    private static func path(_ key: String) -> [String] {
        let parts = key.split(separator: ".").map(String.init)
        guard let index = parts.firstIndex(of: "addresses"), index + 1 < parts.count else { return parts }
        return parts[...index] + [parts[(index + 1)...].joined(separator: ".")]
    }

    /// Sets a dotted key to `text`, read as a TOML value or else as a string; an empty text removes the key.
    package mutating func set(_ key: String, to text: String) {
        if !text.isEmpty, key == "timing.profile" || key == "timing.storage-stall-tolerance" {
            (self["timing.profile"], self["timing.storage-stall-tolerance"]) = (nil, nil)
        }
        let parsed = try? TOML.values(of: "value = \(text)")["value"]
        // Keep a date as a string, because no setting takes a date.
        if case .other = parsed { return set(key, toText: text) }
        self[key] = text.isEmpty ? nil : parsed ?? .text(text)
    }

    /// Sets a dotted key to a string.
    package mutating func set(_ key: String, toText text: String) { self[key] = .text(text) }

    /// This tree with the values of `other` wherever both have one.
    package func under(_ other: ConfigTree) -> ConfigTree {
        func merge(_ lower: ConfigValue, _ upper: ConfigValue) -> ConfigValue {
            guard case .table(let below) = lower, case .table(let above) = upper else { return upper }
            return .table(below.merging(above, uniquingKeysWith: merge))
        }
        var tree = self
        tree.values.merge(other.values, uniquingKeysWith: merge)
        return tree
    }

    /// Reports and drops the pool's sections, in the file of a host.
    mutating func refusePoolSettings(_ mistakes: ConfigMistakes) {
        for key in ConfigTree.poolSections where self[key] != nil {
            let problem =
                "belongs to the whole pool; remove it here, and use 'holdfast pool set'"
            mistakes.add(key, nil, problem)
            self[key] = nil
        }
    }

    package var toml: String { TOML.text(of: values) }

    /// The top-level keys and sections whose name `isWanted`.
    package func part(where isWanted: (String) -> Bool) -> ConfigTree {
        var tree = self
        tree.values = values.filter { isWanted($0.key) }
        return tree
    }

    /// Every value as `set` takes it, by its dotted key.
    package var flat: [String: String] {
        var lines: [String: String] = [:]
        func walk(_ value: ConfigValue, _ key: String) {
            switch value {
            case .table(let table):
                for (name, inner) in table { walk(inner, key.isEmpty ? name : "\(key).\(name)") }
            case .list(let list) where list.contains { if case .table = $0 { true } else { false } }:
                for (index, inner) in list.enumerated() {
                    walk(inner, "\(key).\(inner.name ?? "\(index + 1)")")
                }
            case .text(let text): lines[key] = text
            default: lines[key] = value.written
            }
        }
        walk(.table(values), "")
        return lines
    }
}

extension ConfigValue {
    fileprivate var name: String? { if case .text(let name) = child("name") { name } else { nil } }

    fileprivate func child(_ key: String) -> ConfigValue? {
        switch self {
        case .table(let table): table[key]
        case .list(let list): ConfigValue.index(of: key, in: list).map { list[$0] }
        default: nil
        }
    }

    private static func index(of key: String, in list: [ConfigValue]) -> Int? {
        list.indices.first { (list[$0].name ?? "\($0 + 1)") == key }
    }

    fileprivate func setting(_ path: ArraySlice<String>, to value: ConfigValue?) -> ConfigValue? {
        guard let key = path.first else { return value }
        guard value != nil || child(key) != nil else { return self }
        if case .list(var list) = self {
            let index = ConfigValue.index(of: key, in: list) ?? list.count
            let isNumbered = key == "\(list.count + 1)" && list.first?.name == nil
            let element = child(key) ?? .table(isNumbered ? [:] : ["name": .text(key)])
            let inner = element.setting(path.dropFirst(), to: value)
            list.replaceSubrange(index..<min(index + 1, list.count), with: inner.map { [$0] } ?? [])
            return .list(list)
        }
        var table: [String: ConfigValue] = if case .table(let table) = self { table } else { [:] }
        let empty: ConfigValue = key == "agent" && path.dropFirst().first == "1" ? .list([]) : .table([:])
        table[key] = (table[key] ?? empty).setting(path.dropFirst(), to: value)
        return .table(table)
    }
}
