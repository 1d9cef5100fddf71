import FoundationEssentials

/// The coding of the manager and the command line, whose messages can list thousands of VMs.
package struct FoundationCoding: WireCoding {
    package init() {}

    package func encode(_ value: some Encodable) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Array(try encoder.encode(value))
    }

    package func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8], formerKeys: Bool) throws
        -> Value
    {
        try (formerKeys ? FormerKeys.decoder() : JSONDecoder()).decode(type, from: Data(bytes))
    }
}
