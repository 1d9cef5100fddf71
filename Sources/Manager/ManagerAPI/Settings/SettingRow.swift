/// A value whose settings operators read and write as `key=value`.
///
/// A change travels as texts by key, and the master applies it to the value that it has then. So two
/// changes of different keys never overwrite each other.
package protocol SettingsTable: Sendable {
    /// Every setting, in the order of the help.
    static var table: [SettingRow<Self>] { get }
    init()
}

package struct SettingRow<Values: SettingsTable>: Sendable {
    package let key: String
    package let help: String
    /// What a value must look like.
    package let syntax: String
    package let text: @Sendable (Values) -> String
    fileprivate let isDefault: @Sendable (Values) -> Bool
    /// Returns false if the text cannot be read.
    fileprivate let read: @Sendable (String, inout Values) -> Bool
    fileprivate let obstacle: @Sendable (Values) -> String?

    init<Value>(
        _ key: String,
        _ field: any WritableKeyPath<Values, Value> & Sendable,
        _ kind: SettingKind<Value>,
        _ help: String
    ) {
        let standard = Values()[keyPath: field]
        self.key = key
        self.help = help
        syntax = kind.syntax
        text = { kind.text($0[keyPath: field]) }
        isDefault = { $0[keyPath: field] == standard }
        obstacle = { kind.obstacle($0[keyPath: field]) }
        read = { text, values in
            guard let value = text.isEmpty ? standard : kind.parse(text) else { return false }
            values[keyPath: field] = value
            return true
        }
    }

    fileprivate func refusal(of values: Values) -> String? {
        obstacle(values).map { "\(key) = \(text(values).prefix(80)) \($0)" }
    }
}

/// Why a setting is refused.
package struct SettingError: Error, Equatable, Sendable, CustomStringConvertible {
    package let description: String
}

extension SettingsTable {
    package static var keys: [String] { table.map(\.key) }

    /// This value with other settings; an empty text stands for the default.
    package func applying(_ texts: [String: String]) throws(SettingError) -> Self {
        var values = self
        for (key, text) in texts.sorted(by: { $0.key < $1.key }) {
            guard let setting = Self.table.first(where: { $0.key == key }) else {
                let known = Self.keys.joined(separator: ", ")
                throw SettingError(description: "there is no setting '\(key.prefix(80))'; known: \(known)")
            }
            guard setting.read(text, &values) else {
                throw SettingError(description: "\(key) = '\(text.prefix(80))' is not \(setting.syntax)")
            }
            if let reason = setting.refusal(of: values) { throw SettingError(description: reason) }
        }
        return values
    }

    /// Which value is out of its range; nil if none is.
    package var refusal: String? { Self.table.lazy.compactMap { $0.refusal(of: self) }.first }

    /// Every setting, with or without its default.
    package var texts: [String: String] { Self.table.reduce(into: [:]) { $0[$1.key] = $1.text(self) } }

    /// The settings that differ from their defaults.
    package var changedTexts: [String: String] {
        Self.table.reduce(into: [:]) { if !$1.isDefault(self) { $0[$1.key] = $1.text(self) } }
    }

    /// One paragraph for each setting, for the help of a command.
    package static var help: String {
        table.map { setting in
            let standard = setting.obstacle(Self()) == nil ? setting.text(Self()) : ""
            return "\(setting.key): \(setting.help) The value is \(setting.syntax)."
                + (standard.isEmpty ? "" : " Default: \(standard).")
        }.joined(separator: "\n\n")
    }
}
