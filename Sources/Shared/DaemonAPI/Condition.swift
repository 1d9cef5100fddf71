/// One thing that is wrong, or not known, in a pool.
///
/// `status`, `pool check`, alerts, metrics, the page and XAPI's messages all show conditions, and judge
/// nothing themselves. `Condition.Kind.all` has the words for each code.
package struct Condition: Codable, Hashable, Sendable {
    package enum Subject: Hashable, Sendable {
        case pool
        case host(String)
        case vm(String)
        case rule(String)

        /// The subject's name; empty for the pool.
        package var name: String {
            switch self {
            case .pool: ""
            case .host(let name), .vm(let name), .rule(let name): name
            }
        }
    }

    package var code: Code
    package var subject: Subject
    /// The values for the placeholders of its kind's texts.
    package var details: [String: String]

    package init(_ code: Code, _ subject: Subject = .pool, _ details: [String: String] = [:]) {
        self.code = code
        self.subject = subject
        self.details = details
    }

    /// A condition whose source does not know the name of its host; `on` adds that.
    package init(_ code: Code, _ details: [String: String]) { self.init(code, .pool, details) }

    package func on(_ host: String) -> Condition { Condition(code, .host(host), details) }
}

/// In JSON, a subject is like `{"type": "host", "name": "lab1"}`.
extension Condition.Subject: Codable {
    private enum CodingKeys: CodingKey { case type, name }

    package init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        let name = try fields.decode(String.self, forKey: .name)
        switch try fields.decode(String.self, forKey: .type) {
        case "host": self = .host(name)
        case "vm": self = .vm(name)
        case "rule": self = .rule(name)
        default: self = .pool
        }
    }

    package func encode(to encoder: any Encoder) throws {
        let type =
            switch self {
            case .pool: "pool"
            case .host: "host"
            case .vm: "vm"
            case .rule: "rule"
            }
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(type, forKey: .type)
        try fields.encode(name, forKey: .name)
    }
}
