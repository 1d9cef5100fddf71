/// Pieces of sentences for the first screen.
package enum PlainWords {
    /// Replaces control characters by spaces, so that text from another host cannot steer the terminal.
    package static func printable(_ text: String) -> String {
        let scalars = text.unicodeScalars.map { $0.properties.generalCategory == .control ? " " : $0 }
        return String(String.UnicodeScalarView(scalars))
    }

    /// `a, b, c, d, e and 7 more`.
    package static func list(_ names: [String]) -> String {
        names.prefix(5).joined(separator: ", ") + (names.count > 5 ? " and \(names.count - 5) more" : "")
    }

    /// `1 VM`, `2 VMs`.
    package static func count(_ number: Int, _ noun: String) -> String {
        "\(number) \(noun)\(number == 1 ? "" : "s")"
    }

    /// A message of the log as a sentence: without clause ids, and with a full stop.
    ///
    /// Names of hosts, VMs and settings keep their spelling, so only common first words get a capital.
    package static func sentenceCase(_ message: String) -> String {
        var text = withoutClauses(message)
        let common: Set<Substring> = [
            "a", "the", "this", "no", "one", "high", "heartbeat", "watchdog", "statefile",
        ]
        if common.contains(text.prefix { $0 != " " }) { text = capital(text) }
        return text.hasSuffix(".") ? text : text + "."
    }

    package static func withoutClauses(_ message: String) -> String {
        var text = message
        for piece in message.split(separator: "[").dropFirst() {
            let id = piece.prefix { $0 != "]" }
            if id.contains("-"), id.prefix(3).allSatisfy(\.isUppercase) { text.replace(" [\(id)]", with: "") }
        }
        return text
    }

    package static func capital(_ text: String) -> String { text.prefix(1).uppercased() + text.dropFirst() }
}
