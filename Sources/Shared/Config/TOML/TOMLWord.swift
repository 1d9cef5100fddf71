/// The values of TOML that stand without quotes.
enum TOMLWord {
    /// Nil if the word, which is ASCII, is no value.
    static func value(_ word: String) -> ConfigValue? {
        if let truth = Bool(word) { return .truth(truth) }
        if isDateOrTime(word) { return .other("date or time") }
        for (prefix, radix) in [("0x", 16), ("0o", 8), ("0b", 2)] where word.hasPrefix(prefix) {
            guard areDigits(word.dropFirst(2)) else { return nil }
            return Int(word.dropFirst(2).filter { $0 != "_" }, radix: radix).map { .integer($0) }
        }
        let (plain, magnitude) = (word.filter { $0 != "_" }, unsigned(word[...]))
        if magnitude == "inf" || magnitude == "nan" { return Double(word).map { .real($0) } }
        let powers = magnitude.split(maxSplits: 1, omittingEmptySubsequences: false) { "eE".contains($0) }
        let parts = powers[0].split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        guard (parts + powers.dropFirst().map(unsigned)).allSatisfy(areDigits),
            parts[0] == "0" || parts[0].first != "0"
        else { return nil }
        if parts.count + powers.count == 2 { return Int(plain).map { .integer($0) } }
        return Double(plain).flatMap { $0.isFinite ? .real($0) : nil }
    }

    /// Looks at the beginning only, because no setting takes a date or a time.
    static func isDateOrTime(_ word: String) -> Bool {
        let shape = String(word.map { $0.isNumber ? "0" : $0 })
        return shape.hasPrefix("0000-00-00") || shape.hasPrefix("00:00:00")
    }

    private static func unsigned(_ text: Substring) -> Substring {
        text.first == "+" || text.first == "-" ? text.dropFirst() : text
    }

    /// An underscore may only stand between two digits.
    private static func areDigits(_ text: Substring) -> Bool {
        text.split(separator: "_", omittingEmptySubsequences: false)
            .allSatisfy { !$0.isEmpty && $0.allSatisfy(\.isHexDigit) }
    }
}
