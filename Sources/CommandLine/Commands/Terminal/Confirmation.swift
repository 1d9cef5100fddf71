import ArgumentParser
import Control
import DaemonAPI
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

    /// Reads one line from standard input; a terminal shows `prompt`, and not what is typed.
    static func secret(_ prompt: String) -> String {
        guard isatty(STDIN_FILENO) == 1 else { return readLine() ?? "" }
        // The result is null, or a string that ends with 0 and is copied at once.
        return unsafe getpass(prompt + " ").map { unsafe String(cString: $0) } ?? ""
    }
}

/// For whom a command is given; the services record the caller's account by themselves.
struct Operator: ParsableArguments {
    @Option(
        name: .customLong("by"),
        help: ArgumentHelp("A person or tool to record beside your login account.", valueName: "name")
    )
    var name: String?

    /// The name for actions that need an accountable person; the login `root` is not enough.
    func answerable() throws(CommandFailure) -> String {
        let account = AdminPeer.own.author(for: nil)
        guard name?.isEmpty == false || account != "root" else {
            throw CommandFailure(.usage, "this action is recorded with the name of a person: add --by NAME")
        }
        return name ?? account
    }
}
