import CTOML
import Glibc

/// Reads and writes TOML 1.0 with toml++.
///
/// Each function frees the document that it makes, and uses its nodes only until then.
enum TOML {
    /// How deep keys and values may be nested; it bounds the use of the stack.
    private static let depthLimit = 32

    /// The values of a document; a syntax error names line and column.
    static func values(of toml: String) throws(ConfigMistake) -> [String: ConfigValue] {
        var error = ct_error()
        guard let document = unsafe lend(toml, to: { unsafe ct_parse($0, &error) }) else {
            let description = unsafe withUnsafeBytes(of: error.description) {
                unsafe String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
            }
            throw mistake(
                "line \(error.line), column \(error.column): this is not valid TOML: \(problem(description))"
            )
        }
        defer { unsafe ct_free(document) }
        return Dictionary(try unsafe children(of: document, depth: 0)) { first, _ in first }
    }

    /// A document with sorted keys: first a table's values, then its tables, then its lists of tables.
    static func text(of values: [String: ConfigValue]) -> String {
        var error = ct_error()
        let document = unsafe lend("") { unsafe ct_parse($0, &error) }
        defer { unsafe ct_free(document) }
        for (key, value) in values { unsafe add(value, as: key, to: document) }
        guard let text = unsafe ct_format(document) else { preconditionFailure("memory is exhausted") }
        defer { unsafe free(text) }
        return values.isEmpty ? "" : unsafe String(cString: text) + "\n"
    }

    private static func mistake(_ problem: String) -> ConfigMistake {
        ConfigMistake(key: "", value: nil, problem: problem)
    }

    /// The library's description with advice, and without the pieces of values in it, which may be secrets.
    private static func problem(_ description: String) -> String {
        let parts = description.split(separator: ": ", maxSplits: 1)
        let (place, problem) = (parts.first ?? "", parts.last?.split(separator: ", saw ").first ?? "")
        if problem.hasPrefix("cannot redefine") { return "\(problem); remove one of the two" }
        if problem.contains("escape sequence") { return #"this escape is unknown; write a backslash as \\"# }
        if place.hasSuffix("string") { return "\(problem); is the closing quote missing?" }
        if place.hasSuffix("inline table") { return "\(problem); a table in braces must stay on one line" }
        let words = ["value", "boolean", "integer", "floating-point", "date", "time", "offset"]
        guard words.contains(where: place.hasSuffix), !problem.contains("depth") else {
            return String(problem)
        }
        return "expected a value: a text in quotes, a number, true, false, a [list] or a {table}"
    }

    private static func children(of node: OpaquePointer?, depth: Int) throws(ConfigMistake)
        -> [(String, ConfigValue)]
    {
        guard depth <= depthLimit else { throw mistake("it is nested more than \(depthLimit) levels deep") }
        var children: [(String, ConfigValue)] = []
        for index in 0..<Int(unsafe ct_get(node).integer) {
            var key = unsafe ct_text()
            let child = unsafe ct_child(node, index, &key)
            children.append(unsafe (string(key), try value(of: child, depth: depth + 1)))
        }
        return children
    }

    private static func value(of node: OpaquePointer?, depth: Int) throws(ConfigMistake) -> ConfigValue {
        let found = unsafe ct_get(node)
        switch unsafe found.kind {
        case CT_TABLE:
            return .table(Dictionary(try unsafe children(of: node, depth: depth)) { first, _ in first })
        case CT_LIST: return .list(try unsafe children(of: node, depth: depth).map(\.1))
        case CT_TEXT: return .text(unsafe string(found.text))
        case CT_INTEGER: return .integer(Int(unsafe found.integer))
        case CT_REAL: return .real(unsafe found.real)
        case CT_TRUTH: return .truth(unsafe found.integer != 0)
        default: return .other("date or time")
        }
    }

    private static func add(_ value: ConfigValue, as key: String, to parent: OpaquePointer?) {
        @discardableResult
        func node(_ kind: ct_kind, text: String = "", integer: Int = 0, real: Double = 0) -> OpaquePointer? {
            unsafe lend(key) { key in
                unsafe lend(text) {
                    unsafe ct_add(
                        parent,
                        key,
                        ct_value(kind: kind, text: $0, integer: Int64(integer), real: real)
                    )
                }
            }
        }
        switch value {
        case .text(let text), .other(let text): unsafe node(CT_TEXT, text: text)
        case .integer(let number): unsafe node(CT_INTEGER, integer: number)
        case .real(let number): unsafe node(CT_REAL, real: number)
        case .truth(let truth): unsafe node(CT_TRUTH, integer: truth ? 1 : 0)
        case .list(let values):
            let list = unsafe node(CT_LIST)
            for value in values { unsafe add(value, as: "", to: list) }
        case .table(let values):
            let table = unsafe node(CT_TABLE)
            for (key, value) in values { unsafe add(value, as: key, to: table) }
        }
    }

    private static func lend(_ text: String, to body: (ct_text) -> OpaquePointer?) -> OpaquePointer? {
        unsafe text.withCString { unsafe body(ct_text(bytes: $0, count: text.utf8.count)) }
    }

    private static func string(_ text: ct_text) -> String {
        unsafe String(decoding: UnsafeRawBufferPointer(start: text.bytes, count: text.count), as: UTF8.self)
    }
}
