import Control
import DaemonAPI
import Glibc
import ManagerAPI

/// A failed command's exit status and its message for the operator.
struct CommandFailure: Error {
    let status: ExitStatus
    let message: String
    /// The error code for programs, from the daemon's or the manager's refusal, or else from the exit status.
    let code: String

    /// What `--json` prints in place of the message.
    private struct Document: Encodable {
        let code: String
        let message: String
    }

    init(_ status: ExitStatus, _ message: String, code: String? = nil) {
        self.status = status
        self.message = message
        self.code = code ?? status.code
    }

    /// The line for standard error.
    func line(isJSON: Bool) -> String {
        let document = ["error": Document(code: code, message: message)]
        return (isJSON ? try? Output.json(document, isOneLine: true) : nil) ?? "holdfast: \(message)"
    }

    /// Prints the failure to standard error and exits.
    func exit() -> Never {
        fflush(nil)
        // From here on standard output is standard error, and `print` needs no unsafe handle to reach it.
        dup2(STDERR_FILENO, STDOUT_FILENO)
        if !message.isEmpty { print(line(isJSON: Output.isJSONWanted)) }
        fflush(nil)
        Glibc.exit(status.rawValue)
    }
}

extension CommandFailure {
    /// Describes a failed call to the control socket of `server`.
    init(_ error: AdminClientError, server: Server) {
        switch error {
        case .forbidden:
            self.init(.forbidden, "\(error)")
        case .cannotConnect(let path, let reason):
            self.init(.unreachable, server.unreachable(path: path, reason: reason))
        case .timedOut:
            self.init(.timedOut, "\(error); look at 'journalctl -u \(server.unit)', then try again")
        case .connectionLost:
            self.init(
                .unreachable,
                "\(error); it was stopped or it crashed: 'systemctl status \(server.unit)'"
            )
        case .malformedReply:
            self.init(.badData, "\(error)")
        case .refused(let failure):
            self.init(ExitStatus(refusal: failure.code), failure.message, code: failure.code.rawValue)
        }
    }
}

extension ExitStatus {
    init(refusal code: AdminErrorCode) {
        switch code {
        case .forbidden: self = .forbidden
        case .unknownHost, .unknownVM, .unknownRequest: self = .missing
        case .timedOut, .notReady: self = .timedOut
        case .notConfirmed: self = .usage
        case .malformedRequest: self = .badData
        default: self = .refused
        }
    }
}
