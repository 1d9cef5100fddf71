import FoundationEssentials

/// A key of the pool record on the statefile, where format 1 spells a few of them in its own way.
///
/// Each key has exactly one spelling there (docs/FORMATS.md, section 5).
struct RecordKey: CodingKey {
    private static let stored = [
        "vms": "machines", "vm": "machine", "isUnknownVM": "isUnknownMachine", "startOrders": "claims",
        "orderID": "intent", "nextOrderID": "nextIntent", "migrationBlocker": "bond",
        // Under its own name, it would be read as `startOrders`.
        "claims": "exclusives",
    ]
    private static let storedInProofs = ["index": "host", "host": "hostName"]
    private static let read = Dictionary(uniqueKeysWithValues: stored.map { ($1, $0) })
    private static let readInProofs = Dictionary(uniqueKeysWithValues: storedInProofs.map { ($1, $0) })

    let stringValue: String
    var intValue: Int? { nil }

    init(stringValue: String) { self.stringValue = stringValue }
    init?(intValue: Int) { nil }

    private init(_ path: [any CodingKey], _ table: [String: String], inProofs: [String: String]) {
        let key = path.last?.stringValue ?? ""
        let isInProofs = path.count > 2 && path[path.count - 3].stringValue == "proofs"
        stringValue = (isInProofs ? inProofs : table)[key] ?? key
    }

    static func encoder() -> JSONEncoder {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.keyEncodingStrategy = .custom { RecordKey($0, stored, inProofs: storedInProofs) }
        return encoder
    }

    static func decoder() -> JSONDecoder {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .custom { RecordKey($0, read, inProofs: readInProofs) }
        return decoder
    }
}
