import Glibc

/// The ways in which a command can fail.
enum SimExit: Error {
    /// A promise or an expectation failed; the details are already printed.
    case broken
    /// The arguments or a file are invalid; the message says why.
    case usage(String)

    /// The table for help texts.
    static let help = """
        EXIT STATUS:
          0  all held
          1  a promise or an expectation did not hold
          2  wrong arguments, or a file that cannot be read, understood or written
          3  'exhaust' only: out of time or memory; no violation was found so far
        """

    /// Prints the message on standard error and exits.
    func leave() -> Never {
        fflush(nil)
        switch self {
        case .broken: exit(1)
        case .usage(let message):
            // From here on standard output is standard error, and `print` needs no unsafe handle to reach it.
            dup2(STDERR_FILENO, STDOUT_FILENO)
            print(message)
            fflush(nil)
            exit(2)
        }
    }
}
