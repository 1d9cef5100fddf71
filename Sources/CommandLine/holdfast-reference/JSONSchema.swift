/// A JSON Schema of draft 2020-12, with the few keywords that our answers need.
final class JSONSchema: Encodable {
    var dialect: String?
    var title: String?
    var type: String?
    var words: [String]?
    var properties: [String: JSONSchema]?
    var required: [String]?
    var items: JSONSchema?
    var additionalProperties: JSONSchema?
    var anyOf: [JSONSchema]?
    var reference: String?
    var definitions: [String: JSONSchema]?

    private enum CodingKeys: String, CodingKey {
        case title, type, properties, required, items, additionalProperties, anyOf
        case dialect = "$schema"
        case words = "enum"
        case reference = "$ref"
        case definitions = "$defs"
    }

    init(type: String? = nil) { self.type = type }

    /// The schema of a document that is one of `answers`; throws for a type that `SchemaProbe` cannot follow.
    convenience init(title: String, answers: [any Decodable.Type]) throws {
        self.init()
        let probe = SchemaProbe()
        dialect = "https://json-schema.org/draft/2020-12/schema"
        self.title = title
        anyOf = try answers.map(probe.schema)
        definitions = probe.definitions
    }
}
