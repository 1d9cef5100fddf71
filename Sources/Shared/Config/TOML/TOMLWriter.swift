import Control

/// Writes TOML with sorted keys: first a table's values, then its tables, then its lists of tables.
enum TOMLWriter {
    static func text(of values: [String: ConfigValue]) -> String {
        sections(values, path: [], isInList: false).joined(separator: "\n")
    }

    private static func sections(_ values: [String: ConfigValue], path: [String], isInList: Bool) -> [String]
    {
        var (lines, tables, lists) = ("", [String](), [String]())
        for (name, value) in values.sorted(by: { $0.key < $1.key }) {
            if case .table(let table) = value {
                tables += sections(table, path: path + [key(name)], isInList: false)
            } else if let elements = tablesOfList(value) {
                lists += elements.flatMap { sections($0, path: path + [key(name)], isInList: true) }
            } else {
                lines += "\(key(name)) = \(inline(value))\n"
            }
        }
        let name = path.joined(separator: ".")
        if isInList {
            lines = "[[\(name)]]\n" + lines
        } else if !path.isEmpty, !lines.isEmpty || values.isEmpty {
            lines = "[\(name)]\n" + lines
        }
        return (lines.isEmpty ? [] : [lines]) + tables + lists
    }

    private static func tablesOfList(_ value: ConfigValue) -> [[String: ConfigValue]]? {
        guard case .list(let list) = value, !list.isEmpty else { return nil }
        let tables = list.compactMap { if case .table(let table) = $0 { table } else { nil } }
        return tables.count == list.count ? tables : nil
    }

    private static func key(_ name: String) -> String {
        !name.isEmpty && name.unicodeScalars.allSatisfy(TOMLScanner.isBare) ? name : inline(.text(name))
    }

    private static func inline(_ value: ConfigValue) -> String {
        switch value {
        // TOML has the escapes of JSON.
        case .text(let text), .other(let text): String(decoding: (try? text.jsonBytes()) ?? [], as: UTF8.self)
        case .integer, .real, .truth: value.written
        case .list(let list): list.isEmpty ? "[]" : "[ \(list.map(inline).joined(separator: ", ")) ]"
        case .table(let table):
            "{ \(table.map { "\(key($0)) = \(inline($1))" }.sorted().joined(separator: ", ")) }"
        }
    }
}
