import CJSON

/// A JSON value, read with json-c.
///
/// It serves `holdfastd`, which does without Foundation (docs/decisions/0150-a-small-daemon.md).
package enum JSONValue: Equatable, Sendable {
    case null
    case truth(Bool)
    /// Within the range of `Int64` or of `UInt64`.
    case integer(Int128)
    case real(Double)
    case text(String)
    case list([JSONValue])
    case object([String: JSONValue])

    /// Reads one value; a syntax error is thrown as `DecodingError.dataCorrupted`.
    package init(parsing bytes: some Collection<UInt8>) throws(DecodingError) {
        func malformed(_ problem: String) -> DecodingError {
            .dataCorrupted(.init(codingPath: [], debugDescription: "it is not valid JSON (\(problem))"))
        }
        // The zero tells json-c that a number at the end is complete.
        let text = bytes.map { CChar(truncatingIfNeeded: $0) } + [0]
        // This function alone uses the reader and its result, and frees both. Exactly `text` is read.
        guard let count = Int32(exactly: text.count), let reader = unsafe json_tokener_new() else {
            throw malformed("too large")
        }
        defer { unsafe json_tokener_free(reader) }
        unsafe json_tokener_set_flags(reader, JSON_TOKENER_STRICT | JSON_TOKENER_VALIDATE_UTF8)
        let root = unsafe json_tokener_parse_ex(reader, text, count)
        defer { unsafe json_object_put(root) }
        let (error, end) = unsafe (json_tokener_get_error(reader), json_tokener_get_parse_end(reader))
        guard error == json_tokener_success else {
            throw malformed("\(unsafe String(cString: json_tokener_error_desc(error))) at byte \(end)")
        }
        guard end >= bytes.count else { throw malformed("more text follows at byte \(end)") }
        unsafe self.init(root)
    }

    /// Copies a live object of json-c; each call below fits the type that it has just reported.
    private init(_ object: OpaquePointer?) {
        switch unsafe json_object_get_type(object) {
        case json_type_boolean: self = .truth(unsafe json_object_get_boolean(object) != 0)
        case json_type_double: self = .real(unsafe json_object_get_double(object))
        case json_type_int:
            let signed = unsafe json_object_get_int64(object)
            self = unsafe .integer(signed < .max ? Int128(signed) : Int128(json_object_get_uint64(object)))
        case json_type_string:
            let count = Int(unsafe json_object_get_string_len(object))
            let bytes = unsafe UnsafeRawBufferPointer(start: json_object_get_string(object), count: count)
            self = .text(unsafe String(decoding: bytes, as: UTF8.self))
        case json_type_array:
            let count = unsafe json_object_array_length(object)
            self = .list((0..<count).map { unsafe JSONValue(json_object_array_get_idx(object, $0)) })
        case json_type_object:
            var members: [String: JSONValue] = [:]
            var next = unsafe json_object_iter_begin(object)
            for _ in 0..<(unsafe json_object_object_length(object)) {
                let key = unsafe String(cString: json_object_iter_peek_name(&next))
                members[key] = unsafe JSONValue(json_object_iter_peek_value(&next))
                unsafe json_object_iter_next(&next)
            }
            self = .object(members)
        default: self = .null
        }
    }

    /// The value on one line, with sorted keys.
    package var bytes: [UInt8] {
        var bytes: [UInt8] = []
        write(to: &bytes)
        return bytes
    }

    private func write(to bytes: inout [UInt8]) {
        switch self {
        case .null: bytes += "null".utf8
        case .truth(let truth): bytes += String(truth).utf8
        case .integer(let number): bytes += (number < 0 ? String(Int64(number)) : String(UInt64(number))).utf8
        case .real(let number): bytes += (Int32(exactly: number).map(String.init) ?? String(number)).utf8
        case .text(let text): JSONValue.quote(text, to: &bytes)
        case .list(let values):
            bytes.append(UInt8(ascii: "["))
            for (index, value) in values.enumerated() {
                if index > 0 { bytes.append(UInt8(ascii: ",")) }
                value.write(to: &bytes)
            }
            bytes.append(UInt8(ascii: "]"))
        case .object(let members):
            bytes.append(UInt8(ascii: "{"))
            for (index, key) in members.keys.sorted().enumerated() {
                if index > 0 { bytes.append(UInt8(ascii: ",")) }
                JSONValue.quote(key, to: &bytes)
                bytes.append(UInt8(ascii: ":"))
                members[key]?.write(to: &bytes)
            }
            bytes.append(UInt8(ascii: "}"))
        }
    }

    private static func quote(_ text: String, to bytes: inout [UInt8]) {
        bytes.append(UInt8(ascii: "\""))
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"): bytes += [UInt8(ascii: "\\"), byte]
            case UInt8(ascii: "\n"): bytes += "\\n".utf8
            case UInt8(ascii: "\t"): bytes += "\\t".utf8
            case ..<0x20, 0x7F: bytes += ((byte < 16 ? "\\u000" : "\\u00") + String(byte, radix: 16)).utf8
            default: bytes.append(byte)
            }
        }
        bytes.append(UInt8(ascii: "\""))
    }
}
