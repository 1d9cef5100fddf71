import FoundationEssentials

/// A value as JSON in which each renamed key also appears in its former spelling, so that scripts keep
/// working.
///
/// An object with such keys lists them under `deprecatedKeys`, each with its replacement.
package struct BothSpellings: Encodable {
    private enum Node: Codable {
        case object([String: Node]), array([Node]), text(String), flag(Bool), number(Decimal), null

        init(from decoder: any Decoder) throws {
            let value = try decoder.singleValueContainer()
            if value.decodeNil() {
                self = .null
            } else if let text = try? value.decode(String.self) {
                self = .text(text)
            } else if let flag = try? value.decode(Bool.self) {
                self = .flag(flag)
            } else if let array = try? value.decode([Node].self) {
                self = .array(array)
            } else if let object = try? value.decode([String: Node].self) {
                self = .object(object)
            } else {
                self = .number(try value.decode(Decimal.self))
            }
        }

        func encode(to encoder: any Encoder) throws {
            var value = encoder.singleValueContainer()
            switch self {
            case .object(let object): try value.encode(object)
            case .array(let array): try value.encode(array)
            case .text(let text): try value.encode(text)
            case .flag(let flag): try value.encode(flag)
            case .number(let number): try value.encode(number)
            case .null: try value.encodeNil()
            }
        }

        func merging(_ former: Node, renamed: inout [String: Node]) -> Node {
            switch (self, former) {
            case (.array(let present), .array(let former)):
                return .array(zip(present, former).map { $0.merging($1, renamed: &renamed) })
            case (.object(let present), .object(var merged)):
                for (key, value) in present {
                    if merged[key] == nil, let old = FormerKeys.byPresent[key] { renamed[old] = .text(key) }
                    merged[key] = value.merging(merged[key] ?? .null, renamed: &renamed)
                }
                return .object(merged)
            default: return self
            }
        }
    }

    private let value: any Encodable

    package init(_ value: some Encodable) { self.value = value }

    package func encode(to encoder: any Encoder) throws {
        var renamed: [String: Node] = [:]
        var merged = try node(.useDefaultKeys).merging(try node(FormerKeys.encoding), renamed: &renamed)
        if case .object(var object) = merged, !renamed.isEmpty {
            object["deprecatedKeys"] = .object(renamed)
            merged = .object(object)
        }
        try merged.encode(to: encoder)
    }

    private func node(_ keys: JSONEncoder.KeyEncodingStrategy) throws -> Node {
        let encoder = JSONEncoder()
        encoder.keyEncodingStrategy = keys
        return try JSONDecoder().decode(Node.self, from: encoder.encode(value))
    }
}
