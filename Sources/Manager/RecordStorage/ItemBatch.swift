import ManagerCore

/// Items that are compressed together: each key and each text in UTF-8, followed by the byte 0xFF.
struct ItemBatch {
    private(set) var items: [String: String] = [:]
    private(set) var bytes: [UInt8] = []

    init() {}

    init(_ items: [String: String], _ coding: any RecordCoding) {
        guard !items.isEmpty else { return }
        var plain: [UInt8] = []
        for (key, text) in items.sorted(by: { $0.key < $1.key }) {
            for part in [key, text] {
                plain.append(contentsOf: part.utf8)
                plain.append(0xFF)
            }
        }
        self.items = items
        bytes = coding.compress(plain)
    }

    init(decoding bytes: [UInt8], _ coding: any RecordCoding) throws(RecordError) {
        self.bytes = bytes
        guard !bytes.isEmpty else { return }
        let parts = try coding.decompress(bytes).split(separator: 0xFF, omittingEmptySubsequences: false)
        guard parts.count % 2 == 1, parts.last?.isEmpty == true else {
            throw .malformed("an item is cut off")
        }
        for index in stride(from: 1, to: parts.count, by: 2) {
            items[String(decoding: parts[index - 1], as: UTF8.self)] = String(
                decoding: parts[index],
                as: UTF8.self
            )
        }
    }

    /// Splits the items into batches of about `limitBytes`.
    func split(limitBytes: Int, _ coding: any RecordCoding) -> [ItemBatch] {
        let count = min(bytes.count / limitBytes, items.count)
        guard count > 1 else { return items.isEmpty ? [] : [self] }
        let sorted = items.sorted { $0.key < $1.key }
        return (0..<count).map { part in
            let share = sorted[sorted.count * part / count..<sorted.count * (part + 1) / count]
            return ItemBatch(Dictionary(uniqueKeysWithValues: share.map { ($0.key, $0.value) }), coding)
        }
    }
}
