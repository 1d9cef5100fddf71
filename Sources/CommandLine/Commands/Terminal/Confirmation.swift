import ArgumentParser
import FoundationEssentials
import Glibc

/// Asks for confirmation before an irreversible action.
struct Confirmation: ParsableArguments {
    @Flag(name: .shortAndLong, help: "Do it without asking.")
    var yes = false

    /// Returns if the operator agrees; throws if the operator declines or there is no terminal.
    func ask(_ consequence: String) throws(CommandFailure) {
        if yes { return }
        guard isatty(STDIN_FILENO) == 1 else {
            throw CommandFailure(
                .usage,
                "\(consequence)\nThere is no terminal to ask for confirmation; pass --yes to proceed"
            )
        }
        print(consequence + "\nContinue? [y/N] ", terminator: "")
        fflush(nil)
        guard ["y", "yes"].contains((readLine() ?? "").lowercased()) else {
            throw CommandFailure(.usage, "nothing was done")
        }
    }

    /// Asks for the value of an option that was left out; throws if there is no terminal.
    func answer(_ question: String, _ option: String) throws(CommandFailure) -> String {
        guard isatty(STDIN_FILENO) == 1 else {
            throw CommandFailure(.usage, "\(option) is missing. \(question)")
        }
        print(question + " ", terminator: "")
        fflush(nil)
        guard let line = readLine(), !line.isEmpty else { throw CommandFailure(.usage, "nothing was done") }
        return line
    }
}

/// Who asks, for the record.
struct Operator: ParsableArguments {
    @Option(
        help: ArgumentHelp("Your name, for the record. (default: SUDO_USER or LOGNAME)", valueName: "name")
    )
    var by: String?

    /// The name from `--by`, or else the login name; nil if there is neither.
    var name: String? {
        let environment = ProcessInfo.processInfo.environment
        return [by, environment["SUDO_USER"], environment["LOGNAME"], environment["USER"]]
            .compactMap { $0 }.first { !$0.isEmpty }
    }

    /// The name for actions that need an accountable person; the login `root` is not enough.
    func answerable() throws(CommandFailure) -> String {
        guard let name, by != nil || name != "root" else {
            throw CommandFailure(.usage, "this action is recorded with the name of a person: add --by NAME")
        }
        return name
    }
}
