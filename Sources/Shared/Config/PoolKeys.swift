import MessageAuthentication

/// The pool's keys from the key file: the secret that authenticates heartbeats and records.
///
/// The keys are never logged; `description` hides them.
package struct PoolKeys: Sendable, Equatable, CustomStringConvertible {
    /// The keys of 32 bytes each, in the order of the file; there is at least one.
    let all: [[UInt8]]

    /// The key to sign with.
    package var current: [UInt8] { all[0] }
    /// The key that is still accepted while one is rotated.
    package var previous: [UInt8]? { all.dropFirst().first }

    /// The number of keys, without their values.
    package var description: String { all.count == 1 ? "1 key" : "\(all.count) keys" }

    /// Reads the text of a key file: one key per line in 64 hex digits, the current one first.
    package init(text: String, limit: Int = 2) throws(ConfigMistake) {
        var keys: [[UInt8]] = []
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        for (index, line) in lines.enumerated() {
            let digits = PoolKeys.trimmed(line)
            if digits.isEmpty { continue }
            guard let key = HexDigits.bytes(digits), key.count == 32 else {
                let seen = "\(digits.utf8.count) characters"
                throw ConfigMistake(
                    key: "line \(index + 1)",
                    value: nil,
                    problem:
                        "must be a key of 64 hex digits (32 bytes), not \(seen); the key itself is not shown"
                )
            }
            keys.append(key)
        }
        guard let first = keys.first else {
            throw ConfigMistake(key: "", value: nil, problem: "holds no key; line 1 must be 64 hex digits")
        }
        guard keys.count <= limit else {
            throw ConfigMistake(
                key: "",
                value: nil,
                problem: "holds \(keys.count) keys; at most \(limit) are allowed, the current one first"
            )
        }
        guard keys.count == 1 || keys[0] != keys[1] else {
            throw ConfigMistake(key: "line 2", value: nil, problem: "is the same key as line 1; leave it out")
        }
        guard Set(first).count > 4 else {
            throw ConfigMistake(
                key: "line 1",
                value: nil,
                problem: "is not a random key; anyone could guess it and stop hosts"
            )
        }
        all = keys
    }

    private static func trimmed(_ line: Substring) -> Substring {
        var line = line.drop { $0 == " " || $0 == "\t" }
        while let last = line.last, last == " " || last == "\t" { line.removeLast() }
        return line
    }
}
