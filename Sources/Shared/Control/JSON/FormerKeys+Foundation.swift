package import FoundationEssentials

extension FormerKeys {
    private static let certificateByPresent = ["index": "host", "host": "hostName"]
    private static let certificateByFormer = ["host": "index", "hostName": "host"]

    private static func translate(_ path: [any CodingKey], by table: [String: String]) -> any CodingKey {
        let key = path.last?.stringValue ?? ""
        return JSONKey(stringValue: table[key] ?? key)
    }

    /// The key of the list that holds the object with the last key of `path`.
    private static func list(of path: [any CodingKey]) -> String? {
        path.count > 2 ? path[path.count - 3].stringValue : nil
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
            guard let present = present(for: key, inList: list(of: path)) else {
                return JSONKey(stringValue: key)
            }
            found(key, present)
            return JSONKey(stringValue: present)
        }
        return decoder
    }

    /// Writes the keys of record format 1.
    package static let recordEncoding = JSONEncoder.KeyEncodingStrategy.custom {
        translate($0, by: list(of: $0) == "proofs" ? certificateByPresent : byPresent)
    }

    /// Reads the keys of record format 1.
    package static func recordDecoder() -> JSONDecoder {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .custom {
            translate($0, by: list(of: $0) == "proofs" ? certificateByFormer : byFormer)
        }
        return decoder
    }
}
