/// Reads the words of TOML 1.0: keys, strings, numbers and the space between them.
///
/// Messages never repeat the text, because it may hold a secret.
struct TOMLScanner {
    private let text: [Unicode.Scalar]
    /// The index of the next character.
    private(set) var place = 0

    init(_ toml: String) {
        text = Array(toml.unicodeScalars)
        _ = take("\u{FEFF}")
    }

    var next: Unicode.Scalar? { place < text.count ? text[place] : nil }

    /// A syntax error at the index `start`, or else at the next character.
    func mistake(_ problem: String, at start: Int? = nil) -> ConfigMistake {
        let before = text[..<(start ?? place)]
        let line = before.count { $0 == "\n" } + 1
        let column = before.count - (before.lastIndex(of: "\n") ?? -1)
        return ConfigMistake(
            key: "",
            value: nil,
            problem: "line \(line), column \(column): this is not valid TOML: \(problem)"
        )
    }

    /// Skips `word` if it comes next.
    mutating func take(_ word: String) -> Bool {
        guard text[place...].starts(with: word.unicodeScalars) else { return false }
        place += word.unicodeScalars.count
        return true
    }

    private mutating func take(while belongs: (Unicode.Scalar) -> Bool) -> String {
        let found = text[place...].prefix(while: belongs)
        place += found.count
        return String(String.UnicodeScalarView(found))
    }

    private mutating func takeLineBreak() -> Bool { take("\n") || take("\r\n") }
    private static func isControl(_ one: Unicode.Scalar) -> Bool {
        one < " " && one != "\t" || one == "\u{7F}"
    }

    /// Whether a key without quotes may hold this character.
    static func isBare(_ one: Unicode.Scalar) -> Bool {
        one.isASCII && (one.properties.isAlphabetic || "0123456789_-".unicodeScalars.contains(one))
    }

    mutating func skipBlanks() { _ = take { $0 == " " || $0 == "\t" } }

    /// Skips blanks and a comment, and tells whether the line or the text ends there.
    mutating func takeLineEnd() -> Bool {
        skipBlanks()
        if take("#") { _ = take { !Self.isControl($0) } }
        return next == nil || takeLineBreak()
    }

    mutating func skipEmptyLines() { while next != nil, takeLineEnd() {} }

    /// The parts of a dotted key.
    mutating func key() throws(ConfigMistake) -> [String] {
        var parts: [String] = []
        repeat {
            skipBlanks()
            if let quote = next, quote == "\"" || quote == "'" {
                parts.append(try string(between: String(quote)))
            } else {
                parts.append(take(while: Self.isBare))
                guard parts.last != "" else {
                    throw mistake("expected a key of letters, digits, '-' and '_', or one in quotes")
                }
            }
            skipBlanks()
        } while take(".")
        return parts
    }

    /// Any value other than a list or a table.
    mutating func scalar() throws(ConfigMistake) -> ConfigValue {
        for quotes in ["\"\"\"", "'''", "\"", "'"] where text[place...].starts(with: quotes.unicodeScalars) {
            return .text(try string(between: quotes))
        }
        let start = place
        let isPart = { (one: Unicode.Scalar) in Self.isBare(one) || "+.:".unicodeScalars.contains(one) }
        var word = take(while: isPart)
        if word.count == 10, TOMLWord.isDateOrTime(word), take(" ") {
            let time = take(while: isPart)
            if !time.isEmpty { word += "T" + time }
        }
        guard let value = TOMLWord.value(word) else {
            throw mistake(
                "expected a value: a text in quotes, a number, true, false, a [list] or a {table}",
                at: start
            )
        }
        return value
    }

    private mutating func string(between quotes: String) throws(ConfigMistake) -> String {
        let (start, isLong, quote) = (place, quotes.count == 3, String(quotes.prefix(1)))
        place += quotes.count
        if isLong { _ = takeLineBreak() }
        var found = ""
        while !take(quotes) {
            if takeLineBreak() || next == nil {
                guard isLong, next != nil else {
                    throw mistake("this text has no closing \(quotes)", at: start)
                }
                found += "\n"
            } else if quote == "\"", take("\\") {
                found += try escaped(mayEndLine: isLong)
            } else {
                guard !Self.isControl(text[place]) else { throw mistake("a text holds a control character") }
                found.unicodeScalars.append(text[place])
                place += 1
            }
        }
        // Up to two quotes may stand right before the closing three.
        for _ in 0..<2 where isLong && take(quote) { found += quote }
        return found
    }

    /// What the characters after a backslash stand for.
    private mutating func escaped(mayEndLine: Bool) throws(ConfigMistake) -> String {
        let start = place - 1
        let short = ["b": "\u{8}", "t": "\t", "n": "\n", "f": "\u{C}", "r": "\r", "\"": "\"", "\\": "\\"]
        for (letter, meaning) in short where take(letter) { return meaning }
        if let count = take("u") ? 4 : take("U") ? 8 : nil {
            let end = place + count
            let digits = text[place...].prefix(count).filter(\.properties.isASCIIHexDigit)
            guard digits.count == count,
                let number = UInt32(String(String.UnicodeScalarView(digits)), radix: 16),
                let scalar = Unicode.Scalar(number)
            else { throw mistake("expected the number of a character in \(count) hex digits", at: start) }
            place = end
            return String(scalar)
        }
        skipBlanks()
        guard mayEndLine, takeLineBreak() else {
            throw mistake("this escape is unknown; write a backslash as \\\\", at: start)
        }
        repeat { skipBlanks() } while takeLineBreak()
        return ""
    }
}
