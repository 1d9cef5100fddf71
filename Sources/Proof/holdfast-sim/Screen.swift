import FoundationEssentials
import Glibc

/// Prints text, and colours a verdict at the start of a line on a terminal.
enum Screen {
    private static let isColoured: Bool = {
        let environment = ProcessInfo.processInfo.environment
        let isUnwanted = !(environment["NO_COLOR"] ?? "").isEmpty || environment["TERM"] == "dumb"
        return !isUnwanted && isatty(STDOUT_FILENO) == 1
    }()

    private static let colours = [("held", 32), ("FAILED", 31)]

    /// Prints the text and ends the line.
    static func show(_ text: String) {
        guard isColoured else { return print(text) }
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        print(lines.map(coloured).joined(separator: "\n"))
    }

    private static func coloured(_ line: Substring) -> String {
        for (verdict, colour) in colours where line.hasPrefix(verdict) {
            return "\u{1B}[\(colour)m\(verdict)\u{1B}[0m\(line.dropFirst(verdict.count))"
        }
        return String(line)
    }
}
