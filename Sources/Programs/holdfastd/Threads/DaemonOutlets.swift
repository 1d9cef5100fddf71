import JournalLog
import LinuxPlatform

/// Whom the daemon tells something besides its own socket.
enum DaemonOutlets {
    /// Where the log goes: the journal under systemd, else standard error.
    static func log(_ environment: [String: String]) -> LogWriter.Destination {
        guard environment["JOURNAL_STREAM"] != nil else { return .console { StandardError.write($0) } }
        return .journal(identifier: "holdfastd") { text in
            (try? LocalDatagram.send(text, to: LocalDatagram.journalSocket)) != nil
        }
    }

    /// Tells the service manager a text, with a descriptor for its store; does nothing where there is none.
    static func serviceNotice(_ environment: [String: String]) -> @Sendable (String, Int32?) -> Void {
        guard let socket = environment["NOTIFY_SOCKET"], !socket.isEmpty else { return { _, _ in } }
        return { text, descriptor in
            // A service manager that is away is told nothing; nothing here depends on it.
            _ = try? LocalDatagram.send(text, to: socket, descriptor: descriptor)
        }
    }
}
