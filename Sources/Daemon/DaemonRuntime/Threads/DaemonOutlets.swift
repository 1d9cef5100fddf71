import Control
import LinuxPlatform

/// The daemon's outputs other than its control socket.
enum DaemonOutlets {
    /// Where the log goes: the journal under systemd, else standard error.
    static func log(_ environment: [String: String]) -> LogWriter.Destination {
        guard environment["JOURNAL_STREAM"] != nil else { return .console { StandardError.write($0) } }
        return .journal(identifier: "holdfastd") { text in
            (try? LocalDatagram.send(text, to: LocalDatagram.journalSocket)) != nil
        }
    }

    /// Sends systemd a notification, with an optional descriptor to store; does nothing without systemd.
    static func serviceNotice(_ environment: [String: String]) -> @Sendable (String, Int32?) -> Void {
        guard let socket = environment["NOTIFY_SOCKET"], !socket.isEmpty else { return { _, _ in } }
        return { text, descriptor in
            // Ignore errors: nothing here depends on the notification.
            _ = try? LocalDatagram.send(text, to: socket, descriptor: descriptor)
        }
    }
}
