/// Turns requests and replies into JSON and back.
package protocol WireCoding: Sendable {
    /// The value on one line, with sorted keys.
    func encode(_ value: some Encodable) throws -> [UInt8]
    /// Reads a value; with `formerKeys`, renamed keys may have their former spelling.
    func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8], formerKeys: Bool) throws -> Value
}

/// The coding that needs no Foundation; `FoundationCoding` is faster for lists of thousands of VMs.
package struct SmallCoding: WireCoding {
    package init() {}

    package func encode(_ value: some Encodable) throws -> [UInt8] { try value.jsonBytes() }

    package func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8], formerKeys: Bool) throws
        -> Value
    {
        let value = try JSONValue(parsing: bytes)
        guard formerKeys else { return try value.decode(type) }
        return try value.decode(type) { FormerKeys.present(for: $0, inList: $1.dropLast().last?.stringValue) }
    }
}
