/// Removes secrets from the files of a support bundle.
struct Redaction {
    static let mark = "[removed]"

    /// Sections of the configuration whose values are kept.
    ///
    /// Any other section may hold a password or a token.
    private static let harmlessSections: Set<Substring> = [
        "host", "pool", "timing", "heartbeat", "statefile", "fencing", "policy", "paths", "flight-recorder",
        "manager", "metrics", "heartbeat.network", "heartbeat.network.peers", "heartbeat.network.addresses",
    ]
    private static let distinctiveWords = ["secret", "password", "token", "credential"]

    private var secrets: [[UInt8]] = []

    /// Notes the pool's keys, one on each line.
    mutating func learn(keyFile text: String) {
        for word in text.split(whereSeparator: \.isWhitespace) {
            secrets += Set([String(word), word.lowercased(), word.uppercased()]).map { Array($0.utf8) }
        }
    }

    /// Notes the secrets of a CHAP file, whose lines are a word and a value.
    mutating func learn(chapFile text: String) {
        for line in text.split(whereSeparator: \.isNewline) {
            let words = line.split(whereSeparator: \.isWhitespace)
            guard words.count > 1, words[0].hasSuffix("secret") else { continue }
            secrets.append(Array(line[words[1].startIndex..<words[words.count - 1].endIndex].utf8))
        }
    }

    /// The text without the known secrets, without passwords in URLs, and without the paths of web addresses.
    func clean(_ text: [UInt8]) -> [UInt8] {
        var result: [UInt8] = []
        var index = 0
        let starts = Set(secrets.compactMap(\.first))
        while index < text.count {
            if starts.contains(text[index]),
                let secret = secrets.first(where: { text[index...].starts(with: $0) })
            {
                result += Self.mark.utf8
                index += secret.count
            } else {
                result.append(text[index])
                index += 1
            }
        }
        return Self.cleanAddresses(result)
    }

    private static func cleanAddresses(_ text: [UInt8]) -> [UInt8] {
        var result: [UInt8] = []
        var index = 0
        while index < text.count {
            guard text[index] == UInt8(ascii: ":"), text[index...].starts(with: "://".utf8) else {
                result.append(text[index])
                index += 1
                continue
            }
            let scheme = String(decoding: result.suffix(5), as: UTF8.self).lowercased()
            let address = text[(index + 3)...].prefix { $0 > 32 && !"\"'\\".utf8.contains($0) }
            // A password may hold a slash, so everything before the last @ counts as the user.
            let user = address.lastIndex(of: UInt8(ascii: "@"))
            let rest = address[(user.map { $0 + 1 } ?? address.startIndex)...]
            let host = rest.prefix { !"/?#".utf8.contains($0) }
            result += "://".utf8
            if scheme.hasSuffix("http") || scheme == "https" {
                // The path or the query of a webhook is its password.
                result += user == nil ? Array(host) : Array(mark.utf8)
                if user == nil, host.count < rest.count { result += "/\(mark)".utf8 }
            } else {
                if user != nil { result += "\(mark)@".utf8 }
                result += rest
            }
            index = address.endIndex
        }
        return result
    }

    /// A configuration without comments, and with values only in the sections that hold no secret.
    ///
    /// It does not parse TOML, so that it also works on a file with a mistake.
    static func configuration(_ text: String) -> String {
        var isHarmless = false
        var isInLongString = false
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        return lines.map { raw -> String in
            let quotes = ["\"\"\"", "'''"].map {
                raw.split(separator: $0, omittingEmptySubsequences: false).count - 1
            }
            let wasInLongString = isInLongString
            if quotes.contains(where: { $0 % 2 == 1 }) { isInLongString.toggle() }
            guard !wasInLongString else { return mark }
            let line = withoutComment(raw.drop(while: \.isWhitespace))
            guard !line.isEmpty else { return "" }
            if line.hasPrefix("["), line.allSatisfy({ isKeyCharacter($0) || "[] ".contains($0) }) {
                isHarmless = harmlessSections.contains(line.filter { !"[] ".contains($0) }[...])
                return String(line)
            }
            let key = line.prefix(while: isKeyCharacter)
            guard line.dropFirst(key.count).drop(while: \.isWhitespace).first == "=" else { return mark }
            // A dotted key or an inline table belongs to another section.
            let isNested = key.contains(".") || line.contains("{")
            let isReporting = distinctiveWords.contains { line.lowercased().contains($0) }
            return isHarmless && !isNested && !isReporting ? String(line) : "\(key) = \(mark)"
        }.joined(separator: "\n")
    }

    private static func isKeyCharacter(_ character: Character) -> Bool {
        character.isLetter || character.isNumber || "-_.".contains(character)
    }

    private static func withoutComment(_ line: Substring) -> Substring {
        var quote: Character?
        var kept = line.prefix { character in
            if character == quote {
                quote = nil
            } else if quote == nil, character == "\"" || character == "'" {
                quote = character
            }
            return quote != nil || character != "#"
        }
        while kept.last?.isWhitespace == true { kept.removeLast() }
        return kept
    }

    /// The value of a key such as `key-file`, found without parsing the whole configuration.
    static func path(of key: String, in text: String) -> String? {
        for line in text.split(whereSeparator: \.isNewline) {
            let parts = line.split { $0 == "\"" || $0 == "'" }
            if parts.count > 1, parts[0].filter({ !$0.isWhitespace }) == key + "=" { return String(parts[1]) }
        }
        return nil
    }
}
