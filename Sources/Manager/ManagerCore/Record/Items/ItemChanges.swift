/// Turns values into text and back; the core itself has no JSON.
package protocol ItemCoding {
    func text(of value: some Encodable) throws(RecordError) -> String
    func value<Value: Decodable>(of text: String) throws(RecordError) -> Value
}

/// The items of a pool record or a report that have changed: the new text for each key.
///
/// Both are stored as items, so that a change writes and decodes only itself (formats.md, section 5).
package struct ItemChanges {
    /// The text of an item that no longer exists.
    package static let removed = "\0"

    package var items: [String: String]
    private let coding: any ItemCoding

    package init(_ items: [String: String] = [:], coding: any ItemCoding) {
        self.items = items
        self.coding = coding
    }

    mutating func add<Value: Encodable & Equatable>(_ key: String, _ new: Value?, was old: Value?)
        throws(RecordError)
    {
        guard new != old else { return }
        guard let new else { return items[key] = ItemChanges.removed }
        items[key] = try coding.text(of: new)
    }

    /// Makes an item of each entry.
    mutating func addEach<Value: Encodable & Equatable>(
        _ prefix: String,
        _ new: [String: Value]?,
        was old: [String: Value]?
    ) throws(RecordError) {
        guard new != old else { return }
        for (key, value) in new ?? [:] where old?[key] != value { try add(prefix + key, value, was: nil) }
        for key in (old ?? [:]).keys where new?[key] == nil { items[prefix + key] = ItemChanges.removed }
    }

    func value<Value: Decodable>(_ key: String, was old: Value?) throws(RecordError) -> Value? {
        guard let text = items[key] else { return old }
        return text == ItemChanges.removed ? nil : try coding.value(of: text) as Value
    }

    func values<Value: Decodable>(_ prefix: String, were old: [String: Value]?) throws(RecordError)
        -> [String: Value]
    {
        var values = old ?? [:]
        for key in keys(after: prefix) { values[key] = try value(prefix + key, was: nil) }
        return values
    }

    /// The rest of each key that begins with `prefix`.
    func keys(after prefix: String) -> [String] {
        items.keys.filter { $0.utf8.starts(with: prefix.utf8) }.map {
            String(decoding: $0.utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
        }
    }
}
