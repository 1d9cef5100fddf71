/// Finds the schema of a type by letting it decode itself, and noting what it asks for.
///
/// So a schema cannot differ from the code. An enum must have strings as raw values and be `CaseIterable`.
final class SchemaProbe {
    struct Unsupported: Error { let what: String }

    private(set) var definitions: [String: JSONSchema] = [:]

    func schema(of type: any Decodable.Type) throws -> JSONSchema {
        if let wrapper = type as? any SchemaWrapper.Type { return try wrapper.schema(self) }
        if let scalar = Self.scalar(type) { return scalar.schema }
        let name = String(reflecting: type).split(separator: ".").dropFirst().joined(separator: ".")
        if definitions[name] == nil {
            // The schema is listed before it is filled, because a type may hold itself.
            let object = JSONSchema(type: "object")
            definitions[name] = object
            _ = try type.init(from: Reader(probe: self, object: object, name: name))
        }
        let link = JSONSchema()
        link.reference = "#/$defs/\(name)"
        return link
    }

    /// Any value of the type, so that its owner can go on decoding.
    private func sample<Value: Decodable>(of type: Value.Type) throws -> Value {
        if let wrapper = type as? any SchemaWrapper.Type, let empty = wrapper.nothing as? Value {
            return empty
        }
        if let scalar = Self.scalar(type), let value = scalar.sample as? Value { return value }
        return try Value(from: Reader(probe: self, object: JSONSchema(), name: "\(type)"))
    }

    private static func scalar(_ type: any Decodable.Type) -> (schema: JSONSchema, sample: Any)? {
        func cases<Word: CaseIterable>(_: Word.Type) -> [Any] { Array(Word.allCases) }
        func zero<Number: BinaryInteger>(_: Number.Type) -> Any { Number.zero }
        if type is String.Type { return (JSONSchema(type: "string"), "") }
        if type is Bool.Type { return (JSONSchema(type: "boolean"), false) }
        if type is Double.Type { return (JSONSchema(type: "number"), 0.0) }
        if let number = type as? any BinaryInteger.Type { return (JSONSchema(type: "integer"), zero(number)) }
        guard let word = type as? any CaseIterable.Type, let first = cases(word).first else { return nil }
        let schema = JSONSchema(type: "string")
        schema.words = cases(word).compactMap { ($0 as? any RawRepresentable)?.rawValue as? String }
        return schema.words?.isEmpty == false ? (schema, first) : nil
    }

    private struct Reader: Decoder {
        let probe: SchemaProbe
        let object: JSONSchema
        let name: String
        var codingPath: [any CodingKey] { [] }
        var userInfo: [CodingUserInfoKey: Any] { [:] }
        var unsupported: Unsupported { Unsupported(what: name) }

        func container<Key: CodingKey>(keyedBy: Key.Type) -> KeyedDecodingContainer<Key> {
            KeyedDecodingContainer(Fields<Key>(reader: self))
        }
        func unkeyedContainer() throws -> any UnkeyedDecodingContainer { throw unsupported }
        func singleValueContainer() throws -> any SingleValueDecodingContainer { throw unsupported }
    }

    private final class Fields<Key: CodingKey>: KeyedDecodingContainerProtocol {
        private let reader: Reader
        private var optionalKeys: Set<String> = []
        var codingPath: [any CodingKey] { [] }
        var allKeys: [Key] { [] }

        init(reader: Reader) { self.reader = reader }

        /// Marks the key as optional, because a decoder asks this only about a field that may be missing.
        func contains(_ key: Key) -> Bool {
            optionalKeys.insert(key.stringValue)
            return true
        }

        func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
            let (object, name) = (reader.object, key.stringValue)
            let schema = try reader.probe.schema(of: type)
            object.properties = (object.properties ?? [:]).merging([name: schema]) { $1 }
            if !optionalKeys.contains(name) { object.required = (object.required ?? []) + [name] }
            return try reader.probe.sample(of: type)
        }

        func decodeNil(forKey: Key) -> Bool { false }
        func nestedContainer<Inner: CodingKey>(keyedBy: Inner.Type, forKey: Key) throws
            -> KeyedDecodingContainer<Inner>
        { throw reader.unsupported }
        func nestedUnkeyedContainer(forKey: Key) throws -> any UnkeyedDecodingContainer {
            throw reader.unsupported
        }
        func superDecoder() throws -> any Decoder { throw reader.unsupported }
        func superDecoder(forKey: Key) throws -> any Decoder { throw reader.unsupported }
    }
}

/// A type of the standard library that holds values of another.
private protocol SchemaWrapper {
    static var nothing: Self { get }
    static func schema(_ probe: SchemaProbe) throws -> JSONSchema
}

extension Array: SchemaWrapper where Element: Decodable {
    fileprivate static var nothing: Self { [] }
    fileprivate static func schema(_ probe: SchemaProbe) throws -> JSONSchema {
        let schema = JSONSchema(type: "array")
        schema.items = try probe.schema(of: Element.self)
        return schema
    }
}

extension Dictionary: SchemaWrapper where Value: Decodable {
    fileprivate static var nothing: Self { [:] }
    fileprivate static func schema(_ probe: SchemaProbe) throws -> JSONSchema {
        // Refuse other key types, with which a dictionary is written as a list.
        guard Key.self == String.self || Key.self == Int.self else {
            throw SchemaProbe.Unsupported(what: "\(self)")
        }
        let schema = JSONSchema(type: "object")
        schema.additionalProperties = try probe.schema(of: Value.self)
        return schema
    }
}

extension Optional: SchemaWrapper where Wrapped: Decodable {
    fileprivate static var nothing: Self { nil }
    fileprivate static func schema(_ probe: SchemaProbe) throws -> JSONSchema {
        let schema = JSONSchema()
        schema.anyOf = [try probe.schema(of: Wrapped.self), JSONSchema(type: "null")]
        return schema
    }
}
