package import FoundationEssentials

/// JSON keys that were renamed.
///
/// CHANGELOG.md has the same table.
///
/// The pool record keeps the former keys on the statefile, so that managers of two versions can share a pool.
package enum FormerKeys {
    /// The former spelling of each present key.
    package static let byPresent = [
        "vms": "machines", "vm": "machine", "vmCount": "machineCount", "isUnknownVM": "isUnknownMachine",
        "startOrders": "claims", "orderID": "intent", "nextOrderID": "nextIntent", "migrationBlocker": "bond",
        "paths": "ways", "noRoute": "noWay", "pingTarget": "witness", "pingTargetAnswers": "witnessAnswers",
    ]
    private static let byFormer = Dictionary(uniqueKeysWithValues: byPresent.map { ($1, $0) })
    private static let certificateByPresent = ["index": "host", "host": "hostName"]
    private static let certificateByFormer = ["host": "index", "hostName": "host"]

    private struct Key: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }
        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    private static func translate(_ path: [any CodingKey], by table: [String: String]) -> any CodingKey {
        let key = path.last?.stringValue ?? ""
        return Key(stringValue: table[key] ?? key)
    }

    private static func isInList(_ name: String, _ path: [any CodingKey]) -> Bool {
        path.count > 2 && path[path.count - 3].stringValue == name
    }

    /// Writes the former keys.
    package static let encoding = JSONEncoder.KeyEncodingStrategy.custom { translate($0, by: byPresent) }

    /// Reads both spellings, and calls `found` with each former key and its present spelling.
    package static func decoder(found: @escaping @Sendable (String, String) -> Void = { _, _ in })
        -> JSONDecoder
    {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .custom { path in
            let key = path.last?.stringValue ?? ""
            // The planner's witness is a set of hosts, and keeps its name.
            guard let present = byFormer[key], key != "witness" || isInList("networks", path) else {
                return Key(stringValue: key)
            }
            found(key, present)
            return Key(stringValue: present)
        }
        return decoder
    }

    /// Writes the keys of record format 1.
    package static let recordEncoding = JSONEncoder.KeyEncodingStrategy.custom {
        translate($0, by: isInList("proofs", $0) ? certificateByPresent : byPresent)
    }

    /// Reads the keys of record format 1.
    package static func recordDecoder() -> JSONDecoder {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .custom {
            translate($0, by: isInList("proofs", $0) ? certificateByFormer : byFormer)
        }
        return decoder
    }
}
