/// Reads the tables and lists of TOML 1.0.
///
/// `holdfastd` takes no library in C++, and Debian has none in C (docs/decisions/0150-a-small-daemon.md).
/// `TOMLTests` compares this reader with Python's tomllib.
struct TOMLReader {
    /// A table that later lines may still add to.
    private final class Table {
        /// What made the table; it decides who may open it again.
        enum Origin { case headerOfChild, header, dottedKey }
        enum Entry { case value(ConfigValue), table(Table), tables([Table]) }

        var origin: Origin
        var entries: [String: Entry] = [:]

        init(_ origin: Origin) { self.origin = origin }

        var values: [String: ConfigValue] {
            entries.mapValues { entry in
                switch entry {
                case .value(let value): value
                case .table(let table): .table(table.values)
                case .tables(let tables): .list(tables.map { .table($0.values) })
                }
            }
        }

        /// The table at `key` that a header or a dotted key passes through; nil if it may not.
        func child(_ key: String, for origin: Origin) -> Table? {
            switch entries[key] {
            case nil:
                let table = Table(origin)
                entries[key] = .table(table)
                return table
            case .table(let table) where origin == .headerOfChild: return table
            case .table(let table) where table.origin == .headerOfChild:
                table.origin = origin
                return table
            case .table(let table): return origin == .dottedKey && table.origin == origin ? table : nil
            case .tables(let tables): return origin == .headerOfChild ? tables.last : nil
            case .value: return nil
            }
        }

        /// Adds a table to the list at `key`; nil if something else is there.
        func append(to key: String) -> Table? {
            guard case .tables(let tables) = entries[key] ?? .tables([]) else { return nil }
            let table = Table(.header)
            entries[key] = .tables(tables + [table])
            return table
        }
    }

    /// How deep keys and values may be nested; it bounds the use of the stack.
    private static let depthLimit = 32
    private var scanner: TOMLScanner

    /// The values of a document; a syntax error names line and column.
    static func values(of toml: String) throws(ConfigMistake) -> [String: ConfigValue] {
        var reader = TOMLReader(scanner: TOMLScanner(toml))
        let root = Table(.header)
        var current = root
        while true {
            reader.scanner.skipEmptyLines()
            switch reader.scanner.next {
            case nil: return root.values
            case "[": current = try reader.header(in: root)
            default: try reader.pair(into: current, depth: 0)
            }
            guard reader.scanner.takeLineEnd() else {
                throw reader.scanner.mistake("expected the end of the line or a # comment")
            }
        }
    }

    private mutating func expect(_ word: String, _ place: String) throws(ConfigMistake) {
        guard scanner.take(word) else { throw scanner.mistake("expected \(word) \(place)") }
    }

    private func check(depth: Int) throws(ConfigMistake) {
        guard depth > Self.depthLimit else { return }
        throw scanner.mistake("this is nested more than \(Self.depthLimit) levels deep")
    }

    private func repetition(_ key: [String], at start: Int) -> ConfigMistake {
        scanner.mistake(
            "'\(key.joined(separator: "."))' is already defined; remove one of the two",
            at: start
        )
    }

    private mutating func header(in root: Table) throws(ConfigMistake) -> Table {
        let start = scanner.place
        let isList = scanner.take("[[") || !scanner.take("[")
        let key = try scanner.key()
        try check(depth: key.count)
        try expect(isList ? "]]" : "]", "after the name of the table")
        let parent = key.dropLast().reduce(root as Table?) { $0?.child($1, for: .headerOfChild) }
        let name = key[key.count - 1]
        guard let table = isList ? parent?.append(to: name) : parent?.child(name, for: .header) else {
            throw repetition(key, at: start)
        }
        return table
    }

    private mutating func pair(into table: Table, depth: Int) throws(ConfigMistake) {
        let start = scanner.place
        let key = try scanner.key()
        try expect("=", "after the key")
        scanner.skipBlanks()
        let value = try value(depth: depth + key.count)
        guard let parent = key.dropLast().reduce(table as Table?, { $0?.child($1, for: .dottedKey) }),
            parent.entries.updateValue(.value(value), forKey: key[key.count - 1]) == nil
        else { throw repetition(key, at: start) }
    }

    private mutating func value(depth: Int) throws(ConfigMistake) -> ConfigValue {
        try check(depth: depth)
        if scanner.take("[") { return try list(depth: depth) }
        guard scanner.take("{") else { return try scanner.scalar() }
        let table = Table(.header)
        scanner.skipBlanks()
        guard !scanner.take("}") else { return .table([:]) }
        repeat {
            try pair(into: table, depth: depth)
            scanner.skipBlanks()
        } while scanner.take(",")
        try expect("}", "or a comma; a table in braces must stay on one line")
        return .table(table.values)
    }

    private mutating func list(depth: Int) throws(ConfigMistake) -> ConfigValue {
        var values: [ConfigValue] = []
        repeat {
            scanner.skipEmptyLines()
            guard scanner.next != "]" else { break }
            values.append(try value(depth: depth + 1))
            scanner.skipEmptyLines()
        } while scanner.take(",")
        try expect("]", "or a comma in this list")
        return .list(values)
    }
}
