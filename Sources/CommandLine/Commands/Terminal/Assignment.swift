import ArgumentParser

/// An argument of the form KEY=VALUE.
struct Assignment: ExpressibleByArgument {
    let key: String
    let value: String

    init(_ key: String, _ value: String) {
        self.key = key
        self.value = value
    }

    init?(argument: String) {
        guard let mark = argument.firstIndex(of: "="), mark != argument.startIndex else { return nil }
        key = String(argument[..<mark])
        value = String(argument[argument.index(after: mark)...])
    }
}

extension [Assignment] {
    /// The last value of each key.
    var byKey: [String: String] { reduce(into: [:]) { $0[$1.key] = $1.value } }
}
