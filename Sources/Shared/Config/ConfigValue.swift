indirect enum ConfigValue: Equatable {
    case text(String)
    case integer(Int)
    case real(Double)
    case truth(Bool)
    case list([ConfigValue])
    case table([String: ConfigValue])
    /// A type that no key accepts, such as a date.
    case other(String)

    /// The value in TOML notation, for messages.
    var written: String {
        switch self {
        case .text(let text): "\"\(text)\""
        case .integer(let number): "\(number)"
        case .real(let number): "\(number)"
        case .truth(let truth): "\(truth)"
        case .list(let values): "[" + values.map(\.written).joined(separator: ", ") + "]"
        case .table: "a table"
        case .other(let kind): "a \(kind)"
        }
    }

    /// What kind of value it is, for messages.
    var kind: String {
        switch self {
        case .text: "a string"
        case .integer: "a whole number"
        case .real: "a decimal number"
        case .truth: "true or false"
        case .list: "a list"
        case .table: "a table"
        case .other(let kind): "a \(kind)"
        }
    }
}
