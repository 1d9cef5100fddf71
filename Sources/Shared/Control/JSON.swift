import FoundationEssentials

extension Encodable {
    /// The value as JSON with sorted keys, so that equal values give equal bytes.
    package func jsonBytes(isOneLine: Bool = true) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        if !isOneLine { encoder.outputFormatting.insert(.prettyPrinted) }
        return Array(try encoder.encode(self))
    }
}

extension Decodable {
    package init(jsonBytes: some Collection<UInt8>) throws {
        self = try JSONDecoder().decode(Self.self, from: Data(jsonBytes))
    }
}
