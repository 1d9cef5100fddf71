/// The exit statuses of the command line.
package enum ExitStatus: Int32, CaseIterable {
    /// Done; for `status`: the pool is protected.
    case done = 0
    /// The daemon or the manager refused.
    case refused = 1
    /// The command has worked, and has found that protection is reduced.
    case reduced = 3
    /// Wrong arguments, or a confirmation that was not given.
    case usage = 64
    /// The statefile, a key or a configuration is invalid.
    case badData = 65
    /// No such file, host or VM.
    case missing = 66
    /// The daemon or the manager cannot be reached.
    case unreachable = 69
    /// A file or device could not be written.
    case notWritten = 73
    /// No answer in time; trying again may help.
    case timedOut = 75
    case forbidden = 77

    /// The name of the case as one word: `timed-out`.
    var code: String { "\(self)".map { $0.isUppercase ? "-" + $0.lowercased() : String($0) }.joined() }

    /// The meaning, for help texts and documents.
    var meaning: String {
        switch self {
        case .done: "done; for 'status': the pool is protected"
        case .refused: "refused by the daemon or the manager"
        case .reduced: "protection is reduced: 'status', 'pool check', 'vm protect' and other checks"
        case .usage: "wrong arguments, or a confirmation was not given"
        case .badData: "the statefile, a key or a configuration cannot be used"
        case .missing: "no such file, host or VM"
        case .unreachable: "the daemon or the manager cannot be reached"
        case .notWritten: "a file or device could not be written"
        case .timedOut: "no answer in time; trying again may help"
        case .forbidden: "not allowed; are you root?"
        }
    }

    /// The table for the reference, as Markdown.
    package static let help =
        "| status | meaning |\n|---|---|\n"
        + allCases.map { "| \($0.rawValue) | \($0.meaning) |" }.joined(separator: "\n")
}
