extension Encodable {
    /// The value as JSON on one line, with sorted keys.
    package func jsonBytes() throws -> [UInt8] {
        let encoder = ValueEncoder()
        try encode(to: encoder)
        return encoder.value.bytes
    }
}

/// One value that is being encoded; its containers fill it in.
private final class ValueEncoder: Encoder, SingleValueEncodingContainer {
    var scalar: JSONValue?
    var elements: [ValueEncoder]?
    var members: [String: ValueEncoder] = [:]
    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    var value: JSONValue {
        scalar ?? elements.map { .list($0.map { $0.value }) } ?? .object(members.mapValues { $0.value })
    }

    func container<Key>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
        KeyedEncodingContainer(ObjectWriter(parent: self))
    }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        if elements == nil { elements = [] }
        return ListWriter(parent: self)
    }

    func singleValueContainer() -> any SingleValueEncodingContainer { self }
    func encodeNil() { scalar = .null }
    func encode(_ value: Bool) { scalar = .truth(value) }
    func encode(_ value: String) { scalar = .text(value) }
    func encode(_ value: Float) throws { try encode(Double(value)) }
    func encode<Value: Encodable>(_ value: Value) throws { try value.encode(to: self) }

    func encode(_ value: Double) throws {
        guard value.isFinite else { throw refusal(value) }
        scalar = .real(value)
    }

    func encode<Number: FixedWidthInteger & Encodable>(_ value: Number) throws {
        // json-c could not read a wider number back.
        guard Number.bitWidth <= 64 else { throw refusal(value) }
        scalar = .integer(Int128(value))
    }

    private func refusal(_ value: Any) -> EncodingError {
        .invalidValue(value, .init(codingPath: [], debugDescription: "JSON cannot hold \(value)"))
    }
}

private struct ObjectWriter<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let parent: ValueEncoder
    var codingPath: [any CodingKey] { [] }

    private func child(_ key: some CodingKey) -> ValueEncoder {
        let child = ValueEncoder()
        parent.members[key.stringValue] = child
        return child
    }

    func encodeNil(forKey key: Key) { child(key).encodeNil() }
    func encode<Value: Encodable>(_ value: Value, forKey key: Key) throws { try value.encode(to: child(key)) }
    func superEncoder() -> any Encoder { child(JSONKey(stringValue: "super")) }
    func superEncoder(forKey key: Key) -> any Encoder { child(key) }

    func nestedContainer<Inner>(keyedBy type: Inner.Type, forKey key: Key) -> KeyedEncodingContainer<Inner> {
        child(key).container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
        child(key).unkeyedContainer()
    }
}

private struct ListWriter: UnkeyedEncodingContainer {
    let parent: ValueEncoder
    var codingPath: [any CodingKey] { [] }
    var count: Int { parent.elements?.count ?? 0 }

    private func child() -> ValueEncoder {
        let child = ValueEncoder()
        parent.elements?.append(child)
        return child
    }

    func encodeNil() { child().encodeNil() }
    func encode<Value: Encodable>(_ value: Value) throws { try value.encode(to: child()) }
    func superEncoder() -> any Encoder { child() }
    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { child().unkeyedContainer() }

    func nestedContainer<Inner>(keyedBy type: Inner.Type) -> KeyedEncodingContainer<Inner> {
        child().container(keyedBy: type)
    }
}
