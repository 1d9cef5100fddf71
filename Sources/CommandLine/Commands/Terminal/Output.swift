import ArgumentParser
import Control
import DaemonAPI
import FoundationEssentials
import Glibc

/// How a command shows what it found.
struct Output: ParsableArguments {
    /// When text is coloured.
    enum Colour: String, ExpressibleByArgument, CaseIterable {
        case auto
        case always
        case never
    }

    @Flag(help: "Print JSON for programs instead of text for people.")
    var json = false

    @Option(
        help: ArgumentHelp(
            "Colour the text: auto, always or never; NO_COLOR=1 turns auto off.",
            valueName: "when"
        )
    )
    var color = Colour.auto

    /// Whether the command line has `--json`; it is known also if the other arguments are wrong.
    static var isJSONWanted: Bool { CommandLine.arguments.prefix { $0 != "--" }.contains("--json") }

    var ink: Ink {
        switch color {
        case .always: return Ink(isColoured: true)
        case .never: return Ink(isColoured: false)
        case .auto:
            let environment = ProcessInfo.processInfo.environment
            let isUnwanted = !(environment["NO_COLOR"] ?? "").isEmpty || environment["TERM"] == "dumb"
            return Ink(isColoured: !isUnwanted && isatty(STDOUT_FILENO) == 1)
        }
    }

    /// Prints `value` as JSON when that was asked for, else the text.
    func show(_ value: some Encodable, _ text: (Ink) -> String) throws(CommandFailure) {
        print(json ? try Output.json(value) : text(ink))
    }

    /// Prints a result that is only a sentence.
    func say(_ message: String) throws(CommandFailure) {
        try show(Accepted(message: message)) { _ in message }
    }

    /// Prints a step on the way to the result; JSON leaves it out.
    func printStep(_ line: String) {
        if !json { print(line) }
        fflush(nil)
    }

    /// A value as JSON of several lines with sorted keys, or of one line.
    static func json(_ value: some Encodable, isOneLine: Bool = false) throws(CommandFailure) -> String {
        do {
            return String(decoding: try value.jsonBytes(isOneLine: isOneLine), as: UTF8.self)
        } catch {
            throw CommandFailure(
                .badData,
                "the answer cannot be written as JSON (\(error)); please report this"
            )
        }
    }
}
