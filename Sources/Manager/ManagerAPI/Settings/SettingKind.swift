/// How the values of a setting are read from text, written as text, and checked.
package struct SettingKind<Value: Equatable & Sendable>: Sendable {
    /// What a value must look like, to follow "is not".
    let syntax: String
    package let parse: @Sendable (String) -> Value?
    let text: @Sendable (Value) -> String
    /// Why a value is out of range, to follow "key = value"; nil if it is not.
    var obstacle: @Sendable (Value) -> String? = { _ in nil }

    /// A variant of this kind for a field that is nil while it has its default, or no value at all.
    func optional(default standard: Value? = nil) -> SettingKind<Value?> {
        SettingKind<Value?>(
            syntax: syntax,
            parse: { parse($0).map { $0 == standard ? nil : $0 } },
            text: { ($0 ?? standard).map(text) ?? "" },
            obstacle: { $0.flatMap(obstacle) }
        )
    }

    /// A variant of this kind with a word for one special value, which may be out of range.
    func or(_ word: String, for special: Value) -> SettingKind {
        SettingKind(
            syntax: "\(syntax), or \(word)",
            parse: { $0 == word ? special : parse($0) },
            text: { $0 == special ? word : text($0) },
            obstacle: { $0 == special ? nil : obstacle($0) }
        )
    }
}

extension SettingKind where Value == Int {
    static func count(_ range: ClosedRange<Int>) -> SettingKind {
        SettingKind(syntax: "a whole number", parse: { Int($0) }, text: { "\($0)" }).within(range)
    }

    static func seconds(_ range: ClosedRange<Int>) -> SettingKind {
        SettingKind(
            syntax: "a time such as 30s or 2min",
            parse: { number($0, units: ["": 1, "s": 1, "min": 60]) },
            text: { "\($0)s" }
        ).within(range)
    }

    /// `on-guest-storage-loss` in seconds; 0 stands for "wait", and cannot be written as a time.
    static var storageLoss: SettingKind {
        let time = seconds(1...86_400)
        return SettingKind(
            syntax: "a time above zero such as 60s",
            parse: { time.parse($0).flatMap { $0 > 0 ? $0 : nil } },
            text: time.text,
            obstacle: time.obstacle
        ).or("wait", for: 0)
    }

    /// An amount of memory in MiB.
    package static var mebibytes: SettingKind {
        SettingKind(
            syntax: "a size such as 512MiB or 4GiB",
            parse: { number($0, units: ["": 1, "MiB": 1, "GiB": 1024]).flatMap { $0 > 0 ? $0 : nil } },
            text: { "\($0)MiB" }
        ).within(1...(64 << 20))
    }

    private func within(_ range: ClosedRange<Int>) -> SettingKind {
        var kind = self
        let words = "is not in \(text(range.lowerBound)) ... \(text(range.upperBound))"
        kind.obstacle = { range.contains($0) ? nil : words }
        return kind
    }

    private static func number(_ text: String, units: [String: Int]) -> Int? {
        let digits = text.prefix { $0.isASCII && $0.isNumber }
        guard let count = Int(digits), count <= 1 << 40 else { return nil }
        return units[text.dropFirst(digits.count).filter { $0 != " " }].map { $0 * count }
    }
}

extension SettingKind where Value == Bool {
    static var truth: SettingKind {
        SettingKind(syntax: "true or false", parse: { Bool($0) }, text: { "\($0)" })
    }
}

extension SettingKind where Value == String {
    /// A text of at most 1024 bytes that `isValid` accepts.
    static func text(_ syntax: String, where isValid: @escaping @Sendable (String) -> Bool = { _ in true })
        -> SettingKind
    {
        SettingKind(syntax: syntax, parse: { $0 }, text: { $0 }) { text in
            if text.utf8.count > 1024 { return "has \(text.utf8.count) bytes, at most 1024 are taken" }
            return text.isEmpty || isValid(text) ? nil : "is not \(syntax)"
        }
    }
}

extension SettingKind where Value: RawRepresentable<String> & CaseIterable {
    /// One of the cases, apart from one with an empty word.
    static var word: SettingKind {
        SettingKind(
            syntax: "one of " + Value.allCases.map(\.rawValue).filter { !$0.isEmpty }.joined(separator: ", "),
            parse: { Value(rawValue: $0) },
            text: { $0.rawValue }
        )
    }
}
