/// Fits text with colour sequences into a number of columns.
enum ScreenLine {
    /// Removes control characters, so that text from another host cannot steer the terminal.
    static func plain(_ text: String) -> String {
        String(String.UnicodeScalarView(text.unicodeScalars.map { isControl($0) ? " " : $0 }))
    }

    private static func isControl(_ scalar: Unicode.Scalar) -> Bool {
        scalar.value < 32 || (127..<160).contains(scalar.value)
    }

    /// The line cut to `width` visible characters, with `…` in place of what is missing.
    static func cut(_ line: String, to width: Int) -> String {
        var (kept, count, isInSequence, isColoured) = ("", 0, false, false)
        var shortened = ""
        for character in line {
            if character == "\u{1B}" { (isInSequence, isColoured) = (true, true) }
            if isInSequence {
                isInSequence = character != "m"
            } else {
                count += 1
                if count == width { shortened = kept + "…" }
                if count > width { return shortened + (isColoured ? "\u{1B}[0m" : "") }
            }
            kept.append(character)
        }
        return kept
    }

    /// Plain text as lines of at most `width` characters.
    ///
    /// A longer word is split.
    static func wrap(_ text: String, to width: Int) -> [String] {
        let width = max(width, 10)
        var lines: [String] = []
        for var word in plain(text).split(separator: " ") {
            if let last = lines.last, last.count + 1 + word.count <= width {
                lines[lines.count - 1] += " " + word
                continue
            }
            while !word.isEmpty {
                lines.append(String(word.prefix(width)))
                word = word.dropFirst(width)
            }
        }
        return lines
    }

    static func pad(_ text: String, to width: Int) -> String {
        text + String(repeating: " ", count: max(0, width - text.count))
    }
}
