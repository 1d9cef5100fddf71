import Glibc

/// Shows progress: in place on a terminal, and elsewhere as one line for each change.
struct ProgressBar {
    private let isSilent: Bool
    private var shown = ""
    private var steps: Set<String> = []

    init(_ output: Output) { isSilent = output.json }

    static func bar(_ done: Int, of total: Int) -> String {
        let filled = total == 0 ? 20 : done * 20 / total
        return "[" + String(repeating: "#", count: filled) + String(repeating: "-", count: 20 - filled) + "]"
    }

    /// Shows a step once; a text that differs from an earlier one only in its figures is the same step.
    @discardableResult
    mutating func show(step text: String, done: Int, of total: Int) -> Bool {
        guard steps.insert(text.filter(\.isLetter)).inserted else { return false }
        show(Self.bar(done, of: total) + "  " + text)
        return true
    }

    mutating func show(_ line: String) {
        guard !isSilent, line != shown else { return }
        // Overwrite only a short line, because a longer line may have wrapped.
        let replaces = isatty(STDOUT_FILENO) == 1 && (1..<80).contains(shown.count)
        print((replaces ? "\u{1B}[A\u{1B}[2K" : "") + line)
        fflush(nil)
        shown = line
    }
}
