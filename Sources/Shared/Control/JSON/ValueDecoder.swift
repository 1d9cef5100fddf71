extension JSONValue {
    /// Gives another spelling for a key of the object at a path, or nil.
    package typealias Renaming = (String, [any CodingKey]) -> String?

    /// Decodes this value as `type`; `renaming` applies to the keys that a type does not know.
    package func decode<Value: Decodable>(_ type: Value.Type, renaming: Renaming? = nil) throws -> Value {
        try Value(from: ValueDecoder(value: self, codingPath: [], renaming: renaming))
    }
}

extension Decodable {
    /// Reads the value from JSON.
    package init(jsonBytes: some Collection<UInt8>) throws {
        self = try JSONValue(parsing: jsonBytes).decode(Self.self)
    }
}

/// A key of an object or a position in a list.
package struct JSONKey: CodingKey {
    package let stringValue: String
    package var intValue: Int? { Int(stringValue) }

    package init(stringValue: String) { self.stringValue = stringValue }
    package init(intValue: Int) { stringValue = String(intValue) }
}

private struct ValueDecoder: Decoder, SingleValueDecodingContainer {
    let value: JSONValue
    let codingPath: [any CodingKey]
    let renaming: JSONValue.Renaming?
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func context(_ problem: String) -> DecodingError.Context {
        DecodingError.Context(codingPath: codingPath, debugDescription: problem)
    }

    private func mismatch(_ type: Any.Type) -> DecodingError {
        value == .null
            ? .valueNotFound(type, context("it is null")) : .typeMismatch(type, context("it is no \(type)"))
    }

    func container<Key>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        guard case .object(var members) = value else { throw mismatch([String: Any].self) }
        // A dictionary knows every key, so a host that is named like a former key keeps its name.
        for (key, member) in members {
            guard let other = renaming?(key, codingPath), Key(stringValue: key) == nil else { continue }
            members[other] = members[other] ?? member
        }
        return KeyedDecodingContainer(ObjectReader(members: members, parent: self))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        guard case .list(let values) = value else { throw mismatch([Any].self) }
        return ListReader(values: values, parent: self)
    }

    func singleValueContainer() -> any SingleValueDecodingContainer { self }
    func decodeNil() -> Bool { if case .null = value { true } else { false } }
    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try Value(from: self) }
    func decode(_ type: Float.Type) throws -> Float { Float(try decode(Double.self)) }

    func decode(_ type: Bool.Type) throws -> Bool {
        guard case .truth(let truth) = value else { throw mismatch(type) }
        return truth
    }

    func decode(_ type: String.Type) throws -> String {
        guard case .text(let text) = value else { throw mismatch(type) }
        return text
    }

    func decode(_ type: Double.Type) throws -> Double {
        switch value {
        case .real(let number) where number.isFinite: number
        case .integer(let number): Double(number)
        default: throw mismatch(type)
        }
    }

    func decode<Number: FixedWidthInteger & Decodable>(_ type: Number.Type) throws -> Number {
        let found: Number? =
            switch value {
            case .integer(let number): Number(exactly: number)
            case .real(let number): Number(exactly: number)
            default: nil
            }
        guard let found else { throw mismatch(type) }
        return found
    }
}

private struct ObjectReader<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let members: [String: JSONValue]
    let parent: ValueDecoder
    var codingPath: [any CodingKey] { parent.codingPath }
    var allKeys: [Key] { members.keys.compactMap(Key.init(stringValue:)) }

    private func child(_ key: some CodingKey) throws -> ValueDecoder {
        guard let value = members[key.stringValue] else {
            throw DecodingError.keyNotFound(key, parent.context("the key is missing"))
        }
        return ValueDecoder(value: value, codingPath: codingPath + [key], renaming: parent.renaming)
    }

    func contains(_ key: Key) -> Bool { members[key.stringValue] != nil }
    func decodeNil(forKey key: Key) throws -> Bool { try child(key).decodeNil() }
    func superDecoder() throws -> any Decoder { try child(JSONKey(stringValue: "super")) }
    func superDecoder(forKey key: Key) throws -> any Decoder { try child(key) }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
        try Value(from: child(key))
    }

    func nestedContainer<Inner>(keyedBy type: Inner.Type, forKey key: Key) throws
        -> KeyedDecodingContainer<Inner>
    { try child(key).container(keyedBy: type) }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
        try child(key).unkeyedContainer()
    }
}

private struct ListReader: UnkeyedDecodingContainer {
    let values: [JSONValue]
    let parent: ValueDecoder
    var currentIndex = 0
    var codingPath: [any CodingKey] { parent.codingPath }
    var count: Int? { values.count }
    var isAtEnd: Bool { currentIndex == values.count }

    /// Moves on only if `read` succeeds.
    private mutating func next<Value>(_ read: (ValueDecoder) throws -> Value) throws -> Value {
        guard !isAtEnd else { throw DecodingError.dataCorrupted(parent.context("a list is too short")) }
        let path = codingPath + [JSONKey(intValue: currentIndex)]
        let value = try read(
            ValueDecoder(value: values[currentIndex], codingPath: path, renaming: parent.renaming)
        )
        currentIndex += 1
        return value
    }

    mutating func decodeNil() throws -> Bool {
        guard !isAtEnd, values[currentIndex] == .null else { return false }
        return try next { _ in true }
    }

    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try next(Value.init(from:)) }
    mutating func superDecoder() throws -> any Decoder { try next { $0 } }

    mutating func nestedContainer<Inner>(keyedBy type: Inner.Type) throws -> KeyedDecodingContainer<Inner> {
        try next { try $0.container(keyedBy: type) }
    }

    mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
        try next { try $0.unkeyedContainer() }
    }
}
